// SPDX-License-Identifier: GPL-2.0-or-later
// What the runner keeps in memory of Nodes, of what Services select and of how many Pods there are,
// so that a plan for one of a thousand nodes does not read the other 999, nor a Pod every Service.
// Fed with every change.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/client.h"
#include "api/pod/node_pods.h"
#include "api/relations.h"
#include "api/selector.h"
#include "base/ip.h"
#include "controllers/news.h"
#include "controllers/owners.h"

namespace coracle::controllers {

class Census {
 public:
  struct Node {
    bool exists = false;  // false: only from read_before() and read_after()
    bool ready = false;
    bool balances = false;            // ready, reachable and part of load balancers
    bool evicts = false;              // has any taint with NoExecute
    bool not_ready_evicts = false;    // has taint not-ready:NoExecute
    bool unreachable_evicts = false;  // has taint unreachable:NoExecute
    bool reserved = false;            // for control planes by a taint: others do not run there
    int64_t cpu_millis = 0;           // allocatable
    std::string zone;                 // "region/zone"
    std::optional<Networks> part;     // of the cluster's pod addresses
    Ip4 address;                      // InternalIP
    std::optional<Ip> address6;       // the one of IPv6
    std::string placement;  // a Node with only its name, labels and taints; empty if that is large
    std::string_view zone_name() const {  // without its region; empty: not known
      return std::string_view(zone).substr(zone.find('/') + 1);
    }
  };
  struct Zone {
    size_t ready = 0;
    size_t not_ready = 0;
    std::string last_tainted;  // the Node that last got a not-ready or unreachable NoExecute taint
  };
  using Zones = std::map<std::string, Zone, std::less<>>;
  using Nodes = std::map<std::string, Node, std::less<>>;

  // Where there was or is none, one that does not exist.
  static Node read_before(const api::Change& change);
  static Node read_after(const api::Change& change);
  void see(const News& change);
  void clear() { *this = {}; }
  const Nodes& nodes() const { return nodes_; }
  const Zones& zones() const { return zones_; }
  bool has_ready_node() const { return ready_nodes_ > 0; }
  size_t ended_pods() const { return ended_; }                 // at most so many have
  size_t ended_excess_bytes() const { return ended_excess_; }  // of these Pods
  size_t pod_count() const { return pod_count_; }
  // Those that may select an object with these labels, perhaps twice, and few others.
  std::vector<api::ObjectRef> services_for(const api::State& state,
                                           std::string_view ns,
                                           json::Node labels) const;
  size_t bytes() const;

 private:
  static Node read(const api::Object& node);
  void see_node(const api::Change& change);
  void count_node(const Node& node, bool is_added);
  void see_pod(const News& change);
  void see_service(const api::Change& change);

  Nodes nodes_;
  Zones zones_;
  size_t ready_nodes_ = 0;
  // Names of Services behind the hash of their namespace and one label that they select.
  std::set<std::pair<size_t, std::string>> selecting_;
  size_t pod_count_ = 0;
  size_t ended_ = 0;
  size_t ended_excess_ = 0;
};

// The node's Pods in `group`, parsed one at a time, until `plan` is full.
template <class F>
void for_each_pod_on(
    const api::State& state, std::string_view node, api::Related group, api::Plan* plan, F&& f) {
  api::for_each_related(state, group, [&](const api::ObjectRef& pod) {
    if (plan != nullptr && defer_if_full(*plan)) return false;
    if (api::node_of(*pod) == node) f(parse(pod));
    return true;
  });
}

template <class F>
void for_each_pod_on(const api::State& state, std::string_view node, api::Plan* plan, F&& f) {
  for_each_pod_on(state, node, api::relevant_pods_on(state, node), plan, f);
}

// Seen without parsing: true for every pod that has ended, and hardly for another.
bool says_ended(const api::Object& pod);
// The size of its text beyond that of an ordinary Pod.
size_t excess_bytes(const api::Object& pod);
std::string zone_of(json::Node node);

}  // namespace coracle::controllers
