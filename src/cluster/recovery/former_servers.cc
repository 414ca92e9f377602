// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/former_servers.h"

#include <vector>

#include "api/kind.h"
#include "api/ports.h"
#include "base/bytes.h"
#include "cluster/agent_identity.h"
#include "port/may_exist.h"
#include "store/backup/fence.h"
#include "store/disk/database.h"

namespace coracle::cluster {

namespace {

constexpr const char* kUnconfirmedFile = "/unconfirmed-restore";
constexpr const char* kFormerQuorumFile = "/former-quorum";
constexpr const char* kInUseFile = "/restore-in-use";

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
  TRY(store::add_former_addresses(directory, std::move(peer_addresses), disk));
  TRY(disk.replace_file(directory + kUnconfirmedFile, lines, 0600));
  return servers;
}

Result<> confirm_restore(port::Disk& disk, const std::string& directory) {
  for (const char* file : {kUnconfirmedFile, kFormerQuorumFile, kInUseFile})
    TRY(disk.remove(directory + file));
  return disk.sync_directory(directory);
}

// A file that cannot be read counts as present, which is the side that stops nobody.
std::optional<UnconfirmedRestore> read_unconfirmed_restore(port::Disk& disk,
                                                           const std::string& directory) {
  if (!port::may_exist(disk, directory + kUnconfirmedFile)) return std::nullopt;
  UnconfirmedRestore restore;
  const Result<std::string> text = disk.read_file(directory + kUnconfirmedFile);
  for (const std::string_view line : split(text ? trim(*text) : "", '\n')) {
    if (const Result<port::Endpoint> server = parse_server(line))
      restore.servers.push_back(*server);
  }
  if (port::may_exist(disk, directory + kFormerQuorumFile)) {
    const Result<std::string> server = disk.read_file(directory + kFormerQuorumFile);
    restore.former_quorum = server && !server->empty() ? *server : "an unknown address";
  }
  restore.is_in_use = port::may_exist(disk, directory + kInUseFile);
  return restore;
}

Result<> record_former_quorum(port::Disk& disk,
                              const std::string& directory,
                              const std::string& server) {
  return disk.replace_file(directory + kFormerQuorumFile, server, 0600);
}

Result<> record_restore_in_use(port::Disk& disk, const std::string& directory) {
  return disk.replace_file(directory + kInUseFile, {}, 0600);
}

Error restored_cluster_still_runs(std::string_view alive) {
  return fail(Code::kConflict,
              join({"the cluster of the restored backup was found running: the server at ", alive,
                    " has a quorum, or had one since the restore. To replace that cluster, start "
                    "this server with --force; to rehearse, move its store away and restore with "
                    "--rehearsal"}));
}

}  // namespace coracle::cluster
