// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/former_servers.h"

#include <vector>

#include "api/kind.h"
#include "api/ports.h"
#include "base/bytes.h"
#include "cluster/agent_identity.h"
#include "store/backup/fence.h"
#include "store/disk/database.h"

namespace coracle::cluster {

namespace {

constexpr const char* kUnconfirmedFile = "/unconfirmed-restore";

// Backups of every release have this object. Those of release 0.1.0 list no members.
Result<std::vector<port::Endpoint>> api_endpoints(port::Disk& disk,
                                                  const std::string& directory,
                                                  const store::Vault& vault) {
  struct Sink final : store::RowSink {
    bool on_row(const store::RowFields& row) override {
      text = row.value;
      return true;
    }
    std::string text;
  } sink;
  const std::string key = api::storage_key(api::kEndpoints, "default", "kubernetes");
  const auto reader = TRY(store::Reader::open(directory + "/state.db", disk.sqlite_vfs()));
  std::vector<port::Endpoint> servers;
  if (!TRY(reader->get(key, sink))) return servers;
  TRY(vault.open(key, sink.text));
  json::Tree tree;
  const json::Node endpoints = TRY(tree.parse(sink.text));
  for (const json::Node subset : endpoints["subsets"]) {
    const auto port = static_cast<uint16_t>(subset["ports"].first()["port"].integer());
    for (const json::Node address : subset["addresses"])
      servers.push_back({std::string(address["ip"].string()), port});
  }
  return servers;
}

}  // namespace

Result<std::vector<port::Endpoint>> record_former_servers(port::Disk& disk,
                                                          const std::string& directory,
                                                          const store::Vault& vault) {
  std::vector<port::Endpoint> servers = TRY(api_endpoints(disk, directory, vault));
  std::string lines;
  std::vector<std::string> peer_addresses;
  for (const port::Endpoint& server : servers) {
    lines += endpoint_text(server) + "\n";
    peer_addresses.push_back(endpoint_text({server.host, api::kMemberPort}));
  }
  if (servers.empty()) return servers;
  TRY(store::add_former_addresses(directory, std::move(peer_addresses), disk));
  TRY(disk.replace_file(directory + kUnconfirmedFile, lines, 0600));
  return servers;
}

Result<> confirm_restore(port::Disk& disk, const std::string& directory) {
  TRY(disk.remove(directory + kUnconfirmedFile));
  return disk.sync_directory(directory);
}

std::optional<std::vector<port::Endpoint>> servers_to_probe_for_restore(
    port::Disk& disk, const Config& config, const store::StoreOptions& options) {
  const Result<std::string> text = disk.read_file(options.directory + kUnconfirmedFile);
  if (!text || options.transport == nullptr) return {};  // a server on loopback meets no other
  std::vector<port::Endpoint> servers;
  for (const std::string_view line : split(trim(*text), '\n')) {
    if (const Result<port::Endpoint> server = parse_server(line)) servers.push_back(*server);
  }
  if (config.force) servers.clear();
  return servers;
}

Error restored_cluster_still_runs(std::string_view alive) {
  return fail(Code::kConflict,
              join({"the cluster of the restored backup still runs: the server at ", alive,
                    " has a quorum, and this one would stop it. To replace that cluster, stop its "
                    "servers or add --force; to rehearse, add --bind-address 127.0.0.1"}));
}

}  // namespace coracle::cluster
