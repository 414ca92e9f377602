// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/startup/node_name.h"

#include <algorithm>
#include <utility>

#include "api/schema/processing.h"
#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "cluster/agent_identity.h"
#include "cluster/foreign/kubelet_credentials.h"
#include "cluster/join.h"
#include "cluster/name_claim.h"
#include "cluster/network_files.h"
#include "config/layout.h"
#include "json/checksum.h"
#include "pki/certificate.h"
#include "pki/digest.h"
#include "port/may_exist.h"

namespace coracle::cluster {

namespace {

constexpr const char* kNodeNameFile = "/node.json";
constexpr size_t kDigestBytes = 8;
constexpr size_t kSuffixDigits = 8;
constexpr size_t kStemBytesMax = 63 - 1 - kSuffixDigits;  // the name is also a label's value
constexpr std::string_view kUnsetHostNames = "(none) localhost localhost.localdomain unknown";
// The defaults of build systems and distributions. Yocto uses the name of the MACHINE.
constexpr std::string_view kGenericHostNames =
    "buildroot coracle linux poky yocto openwrt alpine debian ubuntu fedora archlinux alarm nixos "
    "armbian dietpi arm beaglebone beaglebone-yocto beaglebone-black raspberrypi raspberrypi0 "
    "raspberrypi0-wifi raspberrypi0-2w raspberrypi0-2w-64 raspberrypi-zero2w raspberrypi2 "
    "raspberrypi3 raspberrypi3-64 raspberrypi4 raspberrypi4-64 raspberrypi5 raspberrypi-cm3 "
    "raspberrypi-armv7 raspberrypi-armv8 qemuarm qemuarm64 qemux86 qemux86-64 qemuriscv64 "
    "genericarm64 genericx86 genericx86-64 intel-corei7-64 orangepi nanopi odroid rock64";

std::string host_name(port::Disk& disk) {
  const Result<std::string> text = disk.read_file("/proc/sys/kernel/hostname");
  return text ? lower_case(trim(*text)) : std::string();
}

std::string saved_node_name(port::Disk& disk, const std::string& data_dir) {
  const Result<std::string> text = disk.read_file(data_dir + kNodeNameFile);
  if (!text) return {};
  json::Tree tree;
  const Result<json::Node> root = json::parse_checked(tree, *text);
  return root ? std::string((*root)["name"].string()) : std::string();
}

// For a server of a release without node.json, or one that has lost it. The API server's
// certificate has "localhost" first and then the name that it was issued under.
std::string certified_node_name(port::Disk& disk, const std::string& data_dir) {
  std::string host = host_name(disk);
  const Result<std::string> pem = disk.read_file(data_dir + "/pki/server.crt");
  if (!pem) return host;
  const Result<pki::CertificateFacts> facts = pki::read_certificate(*pem);
  if (!facts || facts->names.size() < 2 || facts->names[0] != "localhost") return host;
  const bool has_host = std::ranges::find(facts->names, host) != facts->names.end();
  if (has_host && host != "localhost") return host;
  return facts->names[1];
}

// Static Pods, whose UIDs have no dashes, also run on a device that has never joined.
bool has_run_in_a_cluster(port::Disk& disk, const std::string& data_dir) {
  const Result<std::vector<std::string>> uids = disk.list(data_dir + "/pods");
  const auto is_of_api = [](const std::string& uid) { return uid.find('-') != std::string::npos; };
  const bool is_joining = disk.stat(data_dir + kJoiningKeyFile).has_value();
  return uids && ((uids->empty() && !is_joining) || std::ranges::any_of(*uids, is_of_api) ||
                  disk.stat(data_dir + "/memory"));
}

// Release 0.1.0 read `node-name: 0042` as a number, and named the node 34.
bool was_read_as_number(const std::string& configured, const std::string& former) {
  json::Tree tree;
  const Result<json::Node> value = tree.parse_yaml(configured);
  return value && value->is_integer() && json::write(*value) == former;
}

bool is_valid_name(std::string_view name) {
  return api::dns1123_subdomain_problem(name).empty() && api::label_value_problem(name).empty();
}

// The host name, as far as it is valid before a suffix.
std::string stem_of(std::string host) {
  if (has_word(kUnsetHostNames, ' ', host)) host.clear();
  host.resize(std::min(host.size(), kStemBytesMax));
  if (is_valid_name(host)) return host;
  std::ranges::replace_if(
      host,
      [](const char& c) {
        return !is_valid_name({&c, 1});
      },
      '-');
  host.erase(0, host.find_first_not_of('-'));
  return host.empty() ? "node" : host;
}

void name_new_device(Config& config, port::Disk& disk, port::Random& random) {
  const std::string host = host_name(disk);
  const std::string saved = saved_node_name(disk, config.data_dir);
  std::string unique = stem_of(host) + "-";
  if (!config.hardware_digest.empty()) {
    unique += config.hardware_digest.substr(0, kSuffixDigits);
  } else if (saved.starts_with(unique) && saved.size() == unique.size() + kSuffixDigits) {
    unique = saved;
  } else {
    char suffix[kSuffixDigits / 2];
    random.fill(suffix, sizeof suffix);
    unique += hex({suffix, sizeof suffix});
  }
  const bool tries_host = saved != unique && is_valid_name(host) &&
                          !has_word(kUnsetHostNames, ' ', host) &&
                          !has_word(kGenericHostNames, ' ', host);
  config.node_name = tries_host ? host : unique;
  if (tries_host) config.fallback_node_name = unique;
}

}  // namespace

std::string former_node_name(port::Disk& disk, const std::string& data_dir) {
  std::string saved = saved_node_name(disk, data_dir);
  if (has_server_state(disk, data_dir) && !saved.empty()) return saved;
  if (const auto agent = read_agent_identity(disk, agent_identity_path(data_dir)))
    return agent->node_name;
  if (has_server_state(disk, data_dir)) return certified_node_name(disk, data_dir);
  return has_run_in_a_cluster(disk, data_dir) ? saved : std::string();
}

bool has_server_state(port::Disk& disk, const std::string& data_dir) {
  for (const char* name : {kFoundedFile, kJoinedFile, "/store/state.db", "/store/log"}) {
    if (port::may_exist(disk, data_dir + name)) return true;
  }
  return false;
}

bool has_agent_state(port::Disk& disk, const std::string& data_dir) {
  return port::may_exist(disk, agent_identity_path(data_dir)) ||
         has_kubelet_credentials(disk, data_dir);
}

Result<> choose_node_name(Config& config,
                          std::string_view hardware_id,
                          port::Disk& disk,
                          port::Random& random) {
  if (!hardware_id.empty())
    config.hardware_digest = hex(pki::sha256(hardware_id).substr(0, kDigestBytes));
  const std::string former = former_node_name(disk, config.data_dir);
  if (config.node_name.empty()) config.node_name = former;
  if (config.node_name != former && was_read_as_number(config.node_name, former))
    return fail(Code::kBadRequest,
                join({"node-name: ", config.node_name, " would rename the node \"", former,
                      "\"; to keep its name, write `node-name: \"", former, "\"`"}));
  if (config.node_name.empty()) name_new_device(config, disk, random);
  config.node_name = TRY(find_node_name(config, disk));
  return {};
}

bool use_fallback_node_name(Config& config, const Error& error) {
  if (config.fallback_node_name.empty() || !has_reason(error, kUseFallbackName)) return false;
  LOG(kInfo, "cluster: other devices have this host name; joining under a unique name",
      kv("host", config.node_name), kv("node", config.fallback_node_name));
  config.node_name = std::exchange(config.fallback_node_name, {});
  return true;
}

void save_node_name(port::Disk& disk, const Config& config) {
  if (config.node_name.empty() || saved_node_name(disk, config.data_dir) == config.node_name)
    return;
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("name", std::string_view(config.node_name));
  const Result<> saved =
      disk.replace_file(config.data_dir + kNodeNameFile, json::write_checked(root), 0600);
  if (!saved) LOG(kWarn, "cluster: cannot save the node name", kv("error", saved.error().message));
}

}  // namespace coracle::cluster
