// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/cluster_files.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/search.h"
#include "cluster/key_storage.h"
#include "cluster/network_files.h"
#include "json/checksum.h"
#include "json/tree.h"
#include "port/save.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kSecretsKey = "secrets.key";
// These belong to one device. A server issues its certificates again when they are missing.
constexpr std::string_view kDeviceFiles[] = {"server.", "peer.", "kubelet-client.", "welcome.",
                                             "joining."};

bool is_of_the_device(std::string_view name) {
  return std::ranges::any_of(kDeviceFiles,
                             [&](std::string_view prefix) { return name.starts_with(prefix); });
}

// Also one that cannot be examined: reading it then fails, so that no backup lacks a key.
bool is_file(port::Disk& disk, const std::string& path) {
  const Result<port::FileStat> stat = disk.stat(path);
  return stat ? stat->type == port::FileType::kFile : stat.error().code != Code::kNotFound;
}

Result<> keep_replaced(port::Disk& disk, const std::string& data_dir, const std::string& name) {
  const std::string directory = data_dir + kReplacedKeysDirectory;
  const std::string contents = TRY(disk.read_file(join({data_dir, "/pki/", name})));
  TRY(disk.make_directories(directory, 0700));
  return disk.replace_file(join({directory, "/", name}), contents, 0600);
}

}  // namespace

Result<ClusterFiles> read_cluster_files(port::Disk& disk, const Config& config) {
  ClusterFiles files{{}, static_cast<const ClusterNetworks&>(config), {}};
  const std::string directory = config.data_dir + "/pki";
  const std::vector<std::string> names = TRY(disk.list(directory));
  for (const std::string& name : names) {
    const std::string path = join({directory, "/", name});
    if (name.starts_with(kSecretsKey) || is_of_the_device(name) || !is_file(disk, path)) continue;
    files.pki[name] = TRY(disk.read_file(path));
  }
  return files;
}

std::string encode(const ClusterFiles& files) {
  json::Tree tree;
  const json::Node to = tree.make_object();
  put_networks(to, files.networks);
  to.set("sealingSecret", std::string_view(base64(files.sealing_secret)));
  for (const auto& [name, contents] : files.pki)
    to.object("pki").set(name, std::string_view(base64(contents)));
  return json::write(to);
}

Result<ClusterFiles> decode_cluster_files(std::string_view text) {
  json::Tree tree;
  const json::Node from = TRY(tree.parse(text));
  ClusterFiles files;
  files.networks = {
      std::string(from["clusterCidr"].string()), std::string(from["serviceCidr"].string()),
      std::string(from["clusterDns"].string()), std::string(from["clusterDomain"].string())};
  files.sealing_secret = from_base64(from["sealingSecret"].string()).value_or("");
  for (const json::Node file : from["pki"]) {
    const std::string_view name = file.key();
    std::optional<std::string> contents = from_base64(file.string());
    if (!contents || name.find('/') != std::string_view::npos)
      return fail(Code::kCorrupt, "the backup contains an invalid key file");
    files.pki[std::string(name)] = std::move(*contents);
  }
  return files;
}

Result<bool> install_key_file(port::Disk& disk,
                              const std::string& data_dir,
                              const std::string& name,
                              std::string_view contents) {
  TRY(disk.make_directories(data_dir + "/pki", 0700));
  const std::string path = join({data_dir, "/pki/", name});
  const Result<std::string> present = disk.read_file(path);
  if (!present && present.error().code != Code::kNotFound) return present.error();
  if (present && *present == contents) return false;
  if (present) TRY(keep_replaced(disk, data_dir, name));
  TRY(disk.replace_file(path, contents, 0600));
  return static_cast<bool>(present);
}

Result<> replace_secrets_keys(port::Disk& disk,
                              const std::string& data_dir,
                              std::string_view keys) {
  const Result<std::string> present = disk.read_file(data_dir + kSecretsKeyFile);
  if (present && !contains(keys, trim(*present)))
    TRY(keep_replaced(disk, data_dir, std::string(kSecretsKey)));
  return disk.replace_file(data_dir + kSecretsKeyFile, keys, 0600);
}

Result<bool> install_cluster_files(port::Disk& disk,
                                   const std::string& data_dir,
                                   const ClusterFiles& files) {
  TRY(port::recover_save(disk, data_dir + "/pki"));
  bool replaced = false;
  for (const auto& [name, contents] : files.pki) {
    if (TRY(install_key_file(disk, data_dir, name, contents))) replaced = true;
  }
  const std::string directory = data_dir + "/pki";
  const std::vector<std::string> names = TRY(disk.list(directory));
  for (const std::string& name : names) {
    const std::string path = join({directory, "/", name});
    if (name == kSecretsKey || files.pki.contains(name) || !is_file(disk, path)) continue;
    if (!is_of_the_device(name)) TRY(keep_replaced(disk, data_dir, name));
    replaced = replaced || !is_of_the_device(name);
    TRY(disk.remove(path));
  }
  TRY(disk.sync_directory(directory));
  json::Tree tree;
  const json::Node networks = tree.make_object();
  put_networks(networks, files.networks);
  // What this device was told when it joined a cluster would override the networks.
  TRY(disk.remove(data_dir + kNetworksCopyFile));
  TRY(disk.remove(data_dir + kJoinedFile));
  TRY(disk.replace_file(data_dir + kFoundedFile, json::write_checked(networks), 0600));
  return replaced;
}

Result<std::unique_ptr<store::SnapshotSource>> open_backup(store::Store& store,
                                                           const store::Vault& vault,
                                                           Result<ClusterFiles> files) {
  std::unique_ptr<store::SnapshotSource> source = TRY(store.backup());
  if (vault.lacks_keys()) return source;
  if (!files) return std::move(files).error();
  files->sealing_secret = vault.sealing().secret;
  return store::with_attachment(std::move(source), encode(*files), vault);
}

}  // namespace coracle::cluster
