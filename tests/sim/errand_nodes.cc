// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/errand_book.h"
#include "tests/sim/fleet.h"

namespace coracle::sim {
namespace {

std::string an_agent(Errand& errand) {
  return join({kCore, "/nodes/", kNodeNames[errand.dice.between(1, kNodes - 1)]});
}

http::Request cordon(Errand& errand) {
  return merge(an_agent(errand), join({R"({"spec":{"unschedulable":)",
                                       errand.dice.chance(30) ? "true" : "false", "}}"}));
}

// Replaces all taints, those of the node controller too.
http::Request taint(Errand& errand) {
  const std::string_view taints = errand.one_of({"", "", R"({"key":"mend","effect":"NoSchedule"})",
                                                 R"({"key":"mend","effect":"NoExecute"})"});
  return merge(an_agent(errand), join({R"({"spec":{"taints":[)", taints, "]}}"}));
}

http::Request move_node(Errand& errand) {
  return merge(an_agent(errand), join({R"({"metadata":{"labels":{")", kZone, R"(":"z)",
                                       errand.number(3), R"("}}})"}));
}

// Its agent registers it again.
http::Request delete_node(Errand& errand) {
  return make_request("DELETE", an_agent(errand));
}

http::Request make_priority_class(Errand& errand) {
  const std::string value = std::to_string(errand.dice.between(1, 2));
  return make_request("POST", "/apis/scheduling.k8s.io/v1/priorityclasses",
                      join({R"({"kind":"PriorityClass","apiVersion":"scheduling.k8s.io/v1",)",
                            metadata("rank" + value), R"(,"value":)", value, "}"}));
}

std::string priority(Errand& errand) {
  const std::string name = "rank" + errand.number(3);
  if (!errand.history.objects().contains(api::storage_key(api::kPriorityClass, "", name)))
    return {};
  return join({R"("priorityClassName":")", name, R"(",)"});
}

// Members of a pod's spec. Its label `wish` tells placement.cc which they are.
std::string spec_with(Errand& errand, std::string_view wish) {
  const std::string alike = join({R"("labelSelector":{"matchLabels":{"wish":")", wish, R"("}})"});
  if (wish == "modem") {
    return join({priority(errand), R"("containers":[{"name":"c","image":"app:0",)",
                 R"("resources":{"limits":{")", kModem, R"(":")", errand.one_of({"1", "1", "2"}),
                 R"("}}}])"});
  }
  if (wish == "apart") {
    return join({priority(errand), R"("affinity":{"podAntiAffinity":{)",
                 R"("requiredDuringSchedulingIgnoredDuringExecution":[{)", alike,
                 R"(,"topologyKey":"kubernetes.io/hostname"}]}},)", containers(errand)});
  }
  if (wish == "spread") {
    return join({R"("topologySpreadConstraints":[{"maxSkew":1,"topologyKey":")", kZone,
                 R"(","whenUnsatisfiable":"DoNotSchedule",)", alike, "}],", containers(errand)});
  }
  return join(
      {R"("nodeSelector":{")", kZone, R"(":"z)", errand.number(3), R"("},)", containers(errand)});
}

http::Request make_replication_controller(Errand& errand) {
  const std::string name = "q" + errand.number(3);
  const std::string_view wish = errand.one_of({"modem", "modem", "apart", "spread", "zone"});
  return make_request("POST", errand.path(kCore, "replicationcontrollers"),
                      join({R"({"kind":"ReplicationController","apiVersion":"v1",)", metadata(name),
                            R"(,"spec":{"replicas":)", errand.number(5),
                            R"(,"template":{"metadata":{"labels":{"app":")", name, R"(","wish":")",
                            wish, R"("}},"spec":{)", spec_with(errand, wish), "}}}}"}));
}

std::string a_replication_controller(Errand& errand) {
  return errand.path(kCore, "replicationcontrollers",
                     some(errand, api::kReplicationController, "q0"));
}

http::Request scale_replication_controller(Errand& errand) {
  return merge(a_replication_controller(errand) + "/scale",
               join({R"({"spec":{"replicas":)", errand.number(5), "}}"}));
}

http::Request delete_replication_controller(Errand& errand) {
  http::Request request = make_request("DELETE", a_replication_controller(errand));
  request.query = join({"propagationPolicy=", errand.one_of({"Background", "Foreground"})});
  return request;
}

http::Request evict_pod(Errand& errand) {
  const std::string name = some(errand, api::kPod, "none");
  return make_request(
      "POST", errand.path(kCore, "pods", name) + "/eviction",
      join({R"({"kind":"Eviction","apiVersion":"policy/v1",)", metadata(name), "}"}));
}

constexpr ErrandRow kErrands[] = {
    {3, cordon},
    {3, taint},
    {2, move_node},
    {1, delete_node},
    {2, make_priority_class},
    {8, make_replication_controller},
    {5, scale_replication_controller},
    {3, delete_replication_controller},
    {3, evict_pod},
};

}  // namespace

std::span<const ErrandRow> node_errands() {
  return kErrands;
}

}  // namespace coracle::sim
