// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/network_files.h"

#include <algorithm>
#include <optional>

#include "api/kind.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "base/log.h"
#include "client/memory.h"
#include "cluster/damaged_file.h"
#include "cluster/node_cache.h"
#include "config/ip6_defaults.h"
#include "network/api/added_pod_ranges.h"
#include "port/may_exist.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kNetworksRemedy =
    "copy cluster.json or networks.json of another server over it, or write {} into it and start "
    "with the cluster's --cluster-cidr, --service-cidr, --cluster-dns and --cluster-domain";

Result<json::Node> read_networks_file(json::Tree& tree, port::Disk& disk, const std::string& path) {
  const std::string text = TRY(disk.read_file(path));
  return parse_checked_file(tree, text, path, kNetworksRemedy);
}

// Nodes, Pods and Services have their addresses already, so the options no longer count.
void take_option(std::string_view name, json::Node kept, std::string& own) {
  const std::string_view cluster = kept.string(own);
  const auto all = options();
  const auto option =
      std::ranges::find_if(all, [&](const Option& each) { return each.name == name; });
  if (own != cluster && own != option->otherwise && !is_ip6_default(own))
    LOG(kWarn, "cluster: option ignored: the cluster has another value", kv("option", name),
        kv("given", own), kv("used", cluster));
  own = std::string(cluster);
}

Result<> write_if_changed(port::Disk& disk, const std::string& path, json::Node contents) {
  const std::string text = json::write_checked(contents);
  const Result<std::string> present = disk.read_file(path);
  return present && *present == text ? Result<>() : disk.replace_file(path, text, 0600);
}

std::string cluster_ip(const api::State& state, std::string_view ns, std::string_view name) {
  const api::ObjectRef service = state.get(api::kService, ns, name);
  json::Tree tree;
  return service ? std::string(service->parse(tree)["spec"]["clusterIP"].string()) : "";
}

bool is_outside(std::string_view address_or_network, std::string_view networks) {
  const std::optional<Ip> address =
      parse_ip(address_or_network.substr(0, address_or_network.find('/')));
  const std::optional<Networks> parsed = parse_networks(networks);
  return address && parsed && !parsed->around(*address);
}

// Empty if the options fit the state.
std::string contradiction(const api::State& state, const Config& config) {
  const std::string api_ip = cluster_ip(state, "default", "kubernetes");
  if (is_outside(api_ip, config.service_cidr))
    return join({"the Service kubernetes at ", api_ip, " is outside ", config.service_cidr});
  const std::string dns_ip = cluster_ip(state, "kube-system", "kube-dns");
  if (!dns_ip.empty() && parse_ip(dns_ip) != parse_ip(config.cluster_dns))
    return join({"the cluster's DNS is at ", dns_ip, ", not ", config.cluster_dns});
  const std::vector<Cidr> added = api::added_pod_ranges(state);
  std::string found;
  api::for_each(state, api::kNode, {}, [&](const api::ObjectRef& node) {
    json::Tree tree;
    for (const json::Node pods : node->parse(tree)["spec"]["podCIDRs"]) {
      if (!is_outside(pods.string(), config.cluster_cidr)) continue;
      if (api::is_within(added, parse_cidr(pods.string()).value_or(Cidr()))) continue;
      found = join({"the Pod network ", pods.string(), " of node ", node->name(), " is outside ",
                    config.cluster_cidr});
    }
  });
  return found;
}

}  // namespace

Result<> repair_networks(port::Disk& disk, const std::string& data_dir) {
  json::Tree copy_tree;
  const Result<json::Node> copy = read_networks_file(copy_tree, disk, data_dir + kNetworksCopyFile);
  if (!copy) return {};
  const std::string path = data_dir + ((*copy)["joined"].boolean() ? kJoinedFile : kFoundedFile);
  json::Tree tree;
  const Result<json::Node> original = read_networks_file(tree, disk, path);
  if (original) return {};
  LOG(kWarn, "cluster: restoring a file from its copy", kv("path", path),
      kv("problem", original.error().code == Code::kNotFound ? "missing" : "damaged"));
  copy->remove("joined");
  return write_if_changed(disk, path, *copy);
}

Result<> load_networks(port::Disk& disk, Config& config) {
  const bool joined = port::may_exist(disk, config.data_dir + kJoinedFile);
  json::Tree tree;
  const Result<json::Node> from =
      read_networks_file(tree, disk, config.data_dir + (joined ? kJoinedFile : kFoundedFile));
  if (!from) return from.error().code == Code::kNotFound ? Result<>() : from.error();
  take_option("cluster-cidr", (*from)["clusterCidr"], config.cluster_cidr);
  take_option("service-cidr", (*from)["serviceCidr"], config.service_cidr);
  take_option("cluster-dns", (*from)["clusterDns"], config.cluster_dns);
  take_option("cluster-domain", (*from)["clusterDomain"], config.cluster_domain);
  return {};
}

Result<> check_networks(const api::State& state, port::Disk& disk, const Config& config) {
  const std::string path = config.data_dir + kFoundedFile;
  if (port::may_exist(disk, path) || port::may_exist(disk, config.data_dir + kJoinedFile))
    return {};
  const std::string why = contradiction(state, config);
  if (why.empty()) return {};
  return fail(Code::kConflict,
              join({path, " (cluster.json on a server that joined) is missing, and ", why,
                    "; start with the cluster's --cluster-cidr, --service-cidr, --cluster-dns and "
                    "--cluster-domain, or copy that file from another server"}));
}

// A file of release 0.1.0 gets its checksum here. Only the first write is needed for a start, so a
// full disk does not stop the server.
Result<> save_networks(port::Disk& disk, const Config& config) {
  const bool joined = port::may_exist(disk, config.data_dir + kJoinedFile);
  const std::string path = config.data_dir + (joined ? kJoinedFile : kFoundedFile);
  json::Tree tree;
  const Result<json::Node> stored = read_networks_file(tree, disk, path);
  const json::Node original = stored ? *stored : tree.make_object();
  put_networks(original, config);
  Result<> written = write_if_changed(disk, path, original);
  if (!written && !stored) return written;

  json::Tree copy_tree;
  const json::Node copy = copy_tree.make_object();
  put_networks(copy, config);
  copy.set("joined", joined);
  if (written) written = write_if_changed(disk, config.data_dir + kNetworksCopyFile, copy);
  if (!written)
    LOG(kWarn, "cluster: cannot write the networks' copy", kv("error", written.error().message));
  return {};
}

std::vector<Cidr> cached_pod_ranges(port::Disk& disk,
                                    port::Random& random,
                                    const std::string& data_dir) {
  auto objects = read_node_cache(disk, random, data_dir);
  if (!objects) objects = client::read_memory(disk, data_dir + "/memory");
  if (!objects) return {};
  for (const api::ObjectRef& object : *objects) {
    if (std::vector<Cidr> added = api::added_pod_ranges(*object); !added.empty()) return added;
  }
  return {};
}

}  // namespace coracle::cluster
