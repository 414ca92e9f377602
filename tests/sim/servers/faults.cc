// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/faults.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>

#include "api/conditions.h"
#include "base/bytes.h"
#include "base/log.h"
#include "tests/sim/servers/clock_faults.h"

namespace coracle::sim {
namespace {

constexpr std::string_view kPods = "/api/v1/namespaces/default/pods";

size_t pick_server(Cluster& cluster) {
  const size_t leader = cluster.leader();
  return leader < kServers && cluster.dice.chance(35)
             ? leader
             : static_cast<size_t>(cluster.dice.below(kServers));
}

// kServers is the agent.
size_t pick_device(Cluster& cluster) {
  return cluster.dice.chance(25) ? kServers : pick_server(cluster);
}

void isolate(Cluster& cluster, size_t device) {
  if (device < kServers) return cluster.net.cut_off(cluster.server(device).member());
  for (const auto& server : cluster.servers)
    cluster.world.net().cut(cluster.agent->machine().number(), server->machine().number(), true);
}

std::string pod_on(const Device& device) {
  return join({R"({"metadata":{"name":"on-)", device.name(), R"("},"spec":{"nodeName":")",
               device.name(), R"(","terminationGracePeriodSeconds":1,)",
               R"("containers":[{"name":"main","image":"busybox","imagePullPolicy":"Never"}]}})"});
}

void delete_pod_on(Cluster& cluster, size_t through, const Device& device) {
  cluster.call(through, api_request("DELETE",
                                    join({kPods, "/on-", device.name(), "?gracePeriodSeconds=0"})));
}

bool is_node_ready(const Cluster& cluster, std::string_view name) {
  json::Tree tree;
  const api::ObjectRef node = cluster.ledger.get(api::kNode, {}, name);
  return node && api::is_condition_true(node->parse(tree)["status"], "Ready");
}

void crash(Cluster& cluster) {
  const size_t index = pick_device(cluster);
  Device& device = *cluster.devices()[index];
  if (cluster.dice.chance(65))
    device.cut_power();
  else
    device.kill();
  cluster.run_for(cluster.up_to(seconds(3)));
  if (cluster.dice.chance(40)) isolate(cluster, index);
  cluster.start(device);
  cluster.run_for(cluster.up_to(seconds(8)));
}

void blackout(Cluster& cluster) {
  for (Device* device : cluster.devices())
    device->cut_power();
  for (Device* device : cluster.devices()) {
    cluster.run_for(cluster.up_to(seconds(3)));
    cluster.start(*device);
  }
}

void partition(Cluster& cluster) {
  const size_t index = pick_device(cluster);
  if (index < kServers && cluster.dice.chance(40))
    cluster.net.cut(cluster.server(index).member(),
                    cluster.server((index + 1) % kServers).member());
  else
    isolate(cluster, index);
  cluster.run_for(cluster.up_to(seconds(8)));
}

void lossy_network(Cluster& cluster) {
  cluster.net.weather = {100, 40'000, 10, 5};
  cluster.run_for(cluster.up_to(seconds(5)));
}

void slow_disk(Cluster& cluster) {
  cluster.server(pick_server(cluster)).set_disk_latency(milliseconds(5), milliseconds(100));
  cluster.run_for(seconds(2) + cluster.up_to(seconds(4)));
}

void slow_disks_and_an_election(Cluster& cluster) {
  for (Device* device : cluster.devices())
    device->set_disk_latency(milliseconds(100), milliseconds(101) + cluster.up_to(seconds(1)));
  crash(cluster);
}

void hung_disk(Cluster& cluster) {
  const Duration hang = seconds(3) + cluster.up_to(seconds(12));
  Server& server = cluster.server(pick_server(cluster));
  server.set_disk_latency(hang, hang);
  cluster.run_for(hang);
  server.heal_disk();
}

// It stays wrong through the faults that follow.
void wrong_clock(Cluster& cluster) {
  set_one_clock_wrong(cluster, *cluster.devices()[pick_device(cluster)]);
  cluster.run_for(cluster.up_to(seconds(3)));
}

// The server misses more than the log holds, and a Pod of its node is replaced meanwhile.
void snapshot(Cluster& cluster) {
  cluster.heal();
  if (!cluster.findings.none()) return;
  const size_t leader = cluster.leader();
  const size_t behind = (leader + 1 + static_cast<size_t>(cluster.dice.below(2))) % kServers;
  const std::string maps = "/api/v1/namespaces/default/configmaps";
  cluster.create(leader, maps, R"({"metadata":{"name":"ballast"}})");
  cluster.create(leader, std::string(kPods), pod_on(cluster.server(behind)));
  cluster.run_for(milliseconds(300));
  isolate(cluster, behind);
  delete_pod_on(cluster, leader, cluster.server(behind));
  cluster.create(leader, std::string(kPods), pod_on(cluster.server(behind)));
  cluster.run_for(seconds(2));  // the leader keeps its log for a member that it heard lately
  for (int i = 0; i < 32; ++i) {
    std::string noise(12'000, '\0');
    cluster.dice.fill(noise.data(), noise.size());
    cluster.call(leader, api_request("PATCH", maps + "/ballast",
                                     join({R"({"data":{"noise":")", base64(noise), "\"}}"})));
  }
  cluster.heal();
}

// The faults below begin with a healthy cluster, so that deadlines hold.

void dead_server_leaves_the_api_service(Cluster& cluster) {
  cluster.heal();
  cluster.run_for(seconds(2));
  Server& server = cluster.server(pick_server(cluster));
  if (!cluster.findings.none()) return;
  cluster.net.cut_off(server.member());  // silence, as from a machine without power
  server.cut_power();
  cluster.expect("a dead server leaves the Service kubernetes", seconds(5),
                 [&] { return !cluster.is_api_endpoint(server); });
  cluster.heal();
}

void boot_alone(Cluster& cluster) {
  cluster.heal();
  if (!cluster.findings.none()) return;
  const size_t index = pick_device(cluster);
  Device& device = *cluster.devices()[index];
  cluster.create(cluster.leader(), std::string(kPods), pod_on(device));
  cluster.run_for(seconds(3));
  if (cluster.dice.chance(50)) delete_pod_on(cluster, index % kServers, device);
  cluster.run_for(cluster.up_to(milliseconds(20)));
  isolate(cluster, index);
  cluster.run_for(seconds(9));  // its Pods have started or stopped by then
  const std::set<std::string> before = device.containers().running();
  device.cut_power();
  cluster.start(device);
  cluster.run_for(seconds(10));
  if (device.containers().running() == before) return;
  cluster.findings.add(
      join({device.name(), " booted alone and runs ",
            std::to_string(device.containers().running().size()), " Pods, not the ",
            std::to_string(before.size()), " that it ran before"}));
}

// Before a server has recorded that the deletion is committed, so that its store has the Pod again.
void power_cut_after_a_deletion(Cluster& cluster) {
  cluster.heal();
  if (!cluster.findings.none()) return;
  const size_t index = pick_device(cluster);
  Device& device = *cluster.devices()[index];
  cluster.create(cluster.leader(), std::string(kPods), pod_on(device));
  cluster.run_for(seconds(3));
  delete_pod_on(cluster, index % kServers, device);
  cluster.run_for(cluster.up_to(milliseconds(20)));
  isolate(cluster, index);
  cluster.run_for(cluster.up_to(seconds(3)));
  device.cut_power();
  cluster.start(device);
  cluster.run_for(seconds(10));
}

void long_loss_of_one_server(Cluster& cluster) {
  cluster.heal();
  if (!cluster.expect("the agent is ready", seconds(40),
                      [&] { return is_node_ready(cluster, "agent"); }))
    return;
  const size_t index = pick_server(cluster);
  isolate(cluster, index);
  cluster.run_for(seconds(3));
  const Reply reply =
      cluster.call(index, api_request("GET", std::string(kPods)), milliseconds(5500));
  if (reply.status != 503 && reply.status != 504)
    cluster.findings.add("a server without quorum answered " + reply.text());
  for (int second = 0; second < 45 && cluster.findings.none(); ++second) {
    cluster.run_for(seconds(1));
    if (!is_node_ready(cluster, "agent")) cluster.findings.add("the agent became NotReady");
  }
}

struct Fault {
  std::string_view name;
  uint64_t weight;
  void (*inject)(Cluster&);
};
constexpr Fault kFaults[] = {
    {"crash", 8, crash},
    {"blackout", 2, blackout},
    {"partition", 4, partition},
    {"lossy network", 2, lossy_network},
    {"slow disk", 5, slow_disk},
    {"slow disks and an election", 2, slow_disks_and_an_election},
    {"hung disk", 2, hung_disk},
    {"wrong clock", 3, wrong_clock},
    {"snapshot", 5, snapshot},
    {"dead server", 2, dead_server_leaves_the_api_service},
    {"boot alone", 3, boot_alone},
    {"long loss of one server", 1, long_loss_of_one_server},
    {"power cut after a deletion", 3, power_cut_after_a_deletion},
};

}  // namespace

void inject_fault(Cluster& cluster) {
  uint64_t total = 0;
  for (const Fault& fault : kFaults)
    total += fault.weight;
  const Fault* fault = std::begin(kFaults);
  for (uint64_t draw = cluster.dice.below(total); draw >= fault->weight; ++fault)
    draw -= fault->weight;
  LOG(kInfo, "sim: fault", kv("name", fault->name));
  fault->inject(cluster);
  if (cluster.dice.chance(65)) cluster.heal();
}

}  // namespace coracle::sim
