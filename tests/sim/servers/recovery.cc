// SPDX-License-Identifier: GPL-2.0-or-later
// Recovery from the last server must keep every acknowledged write that its log holds.
#include <algorithm>
#include <map>
#include <string>

#include "base/bytes.h"
#include "base/log.h"
#include "tests/sim/servers/faults.h"

namespace coracle::sim {
namespace {

constexpr std::string_view kMaps = "/api/v1/namespaces/default/configmaps";

std::string map_named(std::string_view name) {
  return join({R"({"metadata":{"name":")", name, "\"}}"});
}

// What the leader knows to be on that server's disk.
uint64_t held_by(Cluster& cluster, Server& server) {
  const size_t leader = cluster.leader();
  if (leader == kServers) return 0;
  for (const store::Standing::Lag& lag : cluster.server(leader).standing().members) {
    if (lag.id == server.member()) return lag.match;
  }
  return 0;
}

// Acknowledged writes that the survivor holds: versions by name.
std::map<std::string, uint64_t> write_until_the_loss(Cluster& cluster, Server& survivor) {
  std::map<std::string, uint64_t> acknowledged;
  if (cluster.dice.chance(30)) survivor.set_disk_latency(milliseconds(1), milliseconds(20));
  for (uint64_t left = cluster.dice.between(1, 20); left > 0; --left) {
    const std::string name = "journal-" + std::to_string(left);
    cluster.create(static_cast<size_t>(cluster.dice.below(kServers)), std::string(kMaps),
                   map_named(name));
    const api::ObjectRef written = cluster.ledger.get(api::kConfigMap, "default", name);
    if (written) acknowledged[name] = written->version();
  }
  cluster.run_for(cluster.up_to(milliseconds(cluster.dice.chance(70) ? 5 : 3000)));
  const uint64_t held = held_by(cluster, survivor);
  std::erase_if(acknowledged, [held](const auto& write) { return write.second > held; });
  return acknowledged;
}

void reset(Cluster& cluster, Server& survivor) {
  port_sim::SimDisk& disk = survivor.machine().disk();
  survivor.config().cluster_reset = true;
  while (cluster.dice.chance(30)) {
    disk.faults().power_off_at = disk.platter().operations() + cluster.dice.between(1, 200);
    static_cast<void>(survivor.start());
    survivor.cut_power();
  }
  cluster.start(survivor);
  survivor.config().cluster_reset = false;
}

}  // namespace

void lose_quorum_and_recover(Cluster& cluster) {
  LOG(kInfo, "sim: fault", kv("name", "loss of two servers"));
  const auto index = static_cast<size_t>(cluster.dice.below(kServers));
  Server& survivor = cluster.server(index);
  const std::map<std::string, uint64_t> acknowledged = write_until_the_loss(cluster, survivor);
  for (const auto& server : cluster.servers) {
    if (server.get() != &survivor) server->cut_power();
  }
  if (cluster.dice.chance(50)) cluster.run_for(cluster.up_to(seconds(5)));
  survivor.cut_power();
  survivor.heal_disk();
  cluster.run_for(seconds(1));
  reset(cluster, survivor);
  if (!cluster.findings.none()) return;
  for (const auto& [name, version] : acknowledged) {
    if (!survivor.store().get(api::kConfigMap, "default", name))
      cluster.findings.add(
          join({"recovery on ", survivor.name(), " lost the acknowledged ", name}));
  }
  cluster.create(index, std::string(kMaps), map_named("after-the-recovery"));
  for (const auto& server : cluster.servers) {
    if (server.get() == &survivor) continue;
    server->wipe();
    cluster.call(index, api_request("DELETE", "/api/v1/nodes/" + server->name()));
    cluster.add(*server, index);
  }
  cluster.heal();
}

}  // namespace coracle::sim
