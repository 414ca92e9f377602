// SPDX-License-Identifier: GPL-2.0-or-later
// What the runner keeps in memory of Nodes, of the pods on them and of what Services select, so
// that a plan for one of a thousand nodes does not read the other 999, nor every pod, and a pod not
// every Service. Fed with every change.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/client.h"
#include "api/pod/pod_names.h"
#include "api/selector.h"
#include "base/ip.h"
#include "base/key_index.h"
#include "controllers/news.h"
#include "controllers/owners.h"

namespace coracle::controllers {

class Census {
 public:
  struct Node {
    bool exists = false;  // false: gone, or not yet there, but named by pods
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
    api::PodNames pods;
    std::string_view zone_name() const {  // without its region; empty: not known
      return std::string_view(zone).substr(zone.find('/') + 1);
    }
  };
  using Nodes = std::map<std::string, Node, std::less<>>;

  // Without its pods. Where there was or is none, one that does not exist.
  static Node read_before(const api::Change& change);
  static Node read_after(const api::Change& change);
  void see(const News& change);
  void clear() { *this = {}; }
  const Nodes& nodes() const { return nodes_; }
  size_t ended_pods() const { return ended_; }                 // at most so many have
  size_t ended_excess_bytes() const { return ended_excess_; }  // of these Pods
  // The Pods that are bound to the node, parsed one at a time.
  template <class F>
  void for_each_pod_on(const api::State& state, std::string_view node, F&& f) const {
    const auto found = nodes_.find(node);
    if (found == nodes_.end()) return;
    for (const auto& [ns, name] : found->second.pods.list()) {
      const api::ObjectRef pod = state.get(api::kPod, ns, name);
      if (pod && api::node_of(*pod) == node) f(parse(pod));
    }
  }
  size_t pod_count() const { return pod_count_; }
  // Names of Pods, in order. They are valid until the next change.
  std::vector<std::string_view> names_controlled_by(const api::Object& owner) const;
  std::vector<std::string_view> names_with(std::string_view ns,
                                           const api::LabelSelector& selector) const;
  // The objects that name this owner, apart from the Pods that it controls, and hardly any others.
  std::vector<api::Key> other_dependents(std::string_view uid) const;
  // Those of a kind that others adopt which nobody controls.
  template <class F>
  void for_each_orphan(const api::State& state,
                       const api::Kind& kind,
                       std::string_view ns,
                       F&& f) const {
    for (const std::string_view name : orphan_names(kind, ns)) {
      const api::ObjectRef object = state.get(kind, ns, name);
      if (object && !has_controller(*object)) f(object);
    }
  }
  // Those that may select an object with these labels, perhaps twice, and few others.
  std::vector<api::ObjectRef> services_for(const api::State& state,
                                           std::string_view ns,
                                           json::Node labels) const;
  // Secrets, ConfigMaps and custom resources may be large, so plans use these instead of reading a
  // namespace's worth.
  static bool counts(const api::Kind& kind);
  int64_t count(const api::Kind& kind, std::string_view ns) const;
  // The Secrets of a namespace that may be of the type kubernetes.io/service-account-token.
  std::vector<api::Key> account_tokens(std::string_view ns) const;

 private:
  std::vector<std::string_view> orphan_names(const api::Kind& kind, std::string_view ns) const;
  void see_counted(const api::Change& change);
  static Node read(const api::Object& node);
  void see_node(const api::Change& change);
  void see_pod(const News& change);
  void see_labels(const api::Change& change);
  void see_owners(const api::Change& change);
  void index_dependent(const api::Object& object, bool is_added);
  void see_controller(const News& change);
  void see_service(const api::Change& change);

  Nodes nodes_;
  // Pods with the same labels: behind "namespace/" and these as text.
  std::map<std::string, api::PodNames, std::less<>> alike_;
  std::map<std::string, api::PodNames, std::less<>> controlled_;  // by the controller's uid
  // Storage keys behind the hash of an owner's uid.
  KeyIndex other_dependents_;
  std::set<std::string, std::less<>> orphans_;  // storage keys
  // Names of Services behind the hash of their namespace and one label that they select.
  std::set<std::pair<size_t, std::string>> selecting_;
  size_t pod_count_ = 0;
  size_t ended_ = 0;
  size_t ended_excess_ = 0;
  // By storage prefix and namespace: all versions of a custom kind have one prefix.
  std::map<std::string, int64_t> counts_;
  std::set<api::Key> account_tokens_;
};

// Seen without parsing: true for every pod that has ended, and hardly for another.
bool says_ended(const api::Object& pod);
// The size of its text beyond that of an ordinary Pod.
size_t excess_bytes(const api::Object& pod);
std::string zone_of(json::Node node);

}  // namespace coracle::controllers
