// SPDX-License-Identifier: GPL-2.0-or-later
// The ways in which objects refer to each other. A server keeps an index of them, so that nobody
// reads all objects of a kind to find a few.
//
// The index holds hashes and leaves out details. It gives candidates, which the reader must check.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"

namespace coracle::api {

class LabelSelector;

inline constexpr size_t kOrdinaryPodBytes = size_t{64} * 1024;

// Each comment names the objects, and the words by which they are found.
enum class Relation : uint8_t {
  kOwner,            // any object: the UID of an owner
  kOrphan,           // an object that others adopt, without a controller: see by_labels()
  kSelector,         // an object that selects others, but no Service: see selectors_of()
  kAccountToken,     // a Secret with a ServiceAccount's token: namespace
  kAnyQuota,         // a ResourceQuota: none
  kAnyDaemonSet,     // a DaemonSet: none
  kBudget,           // a PodDisruptionBudget: namespace
  kAggregatingRole,  // a ClusterRole with an aggregationRule: none
  kAutoscaler,  // an autoscaler: namespace, and its target's name unless that is a custom resource
  kBalancer,    // a Service of type LoadBalancer: none, or see balancers_with()
  kIngressHolder,       // a Service: an address in its status
  kPoolHolder,          // a Service: such an address that it has from the pool
  kLabelledPod,         // a Pod: see by_labels()
  kPodOnNode,           // a Pod: node
  kPlacedPod,           // a Pod that has_a_place(): node
  kUnplacedPod,         // any other Pod that is not being deleted: node
  kDeletingPod,         // a Pod that is being deleted: namespace, or an empty word and node
  kEndedPod,            // a Pod that has ended and is not being deleted: none
  kPodWithAddress,      // a Pod with podIPs: none
  kLargePod,            // a Pod beyond kOrdinaryPodBytes: namespace
  kPodWithNetworks,     // a bound Pod that asks for second interfaces: none
  kClaimUser,           // a Pod with a node: namespace, PersistentVolumeClaim
  kWaitingClaimUser,    // a Pod without one: likewise
  kDeviceUser,          // a Pod with resourceClaims: namespace, claim or template
  kClaimOfVolume,       // a PersistentVolumeClaim: its volumeName
  kUnboundClaim,        // a PersistentVolumeClaim that is not bound: none, or its class
  kClaimForBackup,      // a PersistentVolumeClaim with a label or annotation of backups: none
  kVolumeOfClaim,       // a PersistentVolume: namespace and name of its claimRef
  kFreeVolume,          // an available PersistentVolume without a claimRef: see free_volumes_for()
  kVolumeOfDriver,      // a PersistentVolume: its CSI driver or its provisioner
  kAttachmentOfVolume,  // a VolumeAttachment: PersistentVolume
  kAttachmentOnNode,    // a VolumeAttachment: node
};

Related related(Relation relation, std::initializer_list<std::string_view> words = {});
Relation relation_of(Related group);
const Kind* sole_kind_of(Relation relation);  // null: objects of several kinds can be in it

bool has_relations_beside_owners(const Kind& kind);
// Sorted, and each once.
std::vector<Related> relations_of(const Object& object);

// The groups that together hold all objects of the relation that `selector` matches, and few
// others. An object can be in several of them. `relation` is kLabelledPod, kOrphan or kFreeVolume.
std::vector<Related> by_labels(const State& state,
                               Relation relation,
                               const Kind& kind,
                               std::string_view ns,
                               const LabelSelector& selector);
// The groups that together hold all objects of `kind` whose selector matches the object's labels.
std::vector<Related> selectors_of(const Kind& kind, const Object& object);
std::vector<Related> selectors_of(const Kind& kind, std::string_view ns, json::Node labels);

// The Services of our own class with that port, or only those of them that have an address.
Related balancers_with(std::string_view port, std::string_view protocol, bool are_served);

// The groups that together hold the free volumes that may fit the claim, those of smaller volumes
// first.
std::vector<Related> free_volumes_for(const State& state, json::Node claim);
std::vector<Related> free_volumes_by_size(json::Node claim);  // likewise, ignoring its selector

// A label that a node must have to reach a volume. It is empty if no such label is known.
struct VolumeLocation {
  std::string label;
  std::string value;
  auto operator<=>(const VolumeLocation&) const = default;
};
Related at_location(Related group, const VolumeLocation& location);  // of free_volumes_by_size()

// Both stop at `limit`.
size_t count_related(const State& state, Related group, size_t limit);
size_t count_related(const State& state, const std::vector<Related>& groups, size_t limit);

// `f` takes a Key, and returns false to stop. `after` is the last key of an earlier call, or null.
template <class F>
void for_each_related_key(const State& state, Related group, const Key* after, F&& f) {
  struct Each final : KeyVisitor {
    explicit Each(F& g) : call(g) {}
    bool visit(const Key& key) override { return call(key); }
    F& call;
  } each(f);
  state.list_related_keys(group, after, each);
}

void list_related(const State& state, Related group, Visitor& visitor);

// Calls `f`. If that returns a bool, false means stop.
template <class F>
bool goes_on(F& f, const ObjectRef& object) {
  if constexpr (std::is_void_v<decltype(f(object))>) {
    f(object);
    return true;
  } else {
    return f(object);
  }
}

// Like for_each(), and `f` can stop it.
template <class F>
bool for_each_related(const State& state, Related group, F&& f) {
  struct Each final : Visitor {
    explicit Each(F& g) : call(g) {}
    bool visit(const ObjectRef& object) override { return goes_on(call, object); }
    void on_unreadable(std::string_view) override { is_complete = false; }
    F& call;
    bool is_complete = true;
  } each(f);
  list_related(state, group, each);
  return each.is_complete;
}

// Claims that are handled together would all take the first of many equal volumes, and all but one
// would have to try again. So each begins at a place of its own, which `seed` chooses.
template <class F>
void for_each_spread(const State& state, Related group, std::string_view seed, F visit) {
  constexpr size_t kFewObjects = 16;
  constexpr size_t kBatch = 256;
  std::vector<Key> keys;
  for (std::optional<Key> after; !after || keys.size() == kBatch;) {
    keys.clear();
    for_each_related_key(state, group, after ? &*after : nullptr, [&keys](const Key& key) {
      keys.push_back(key);
      return keys.size() < kBatch;
    });
    if (keys.empty()) return;
    const size_t first =
        keys.size() > kFewObjects ? std::hash<std::string_view>()(seed) % kBatch : 0;
    for (size_t i = 0; i < keys.size(); ++i) {
      const Key& key = keys[(first + i) % keys.size()];
      const ObjectRef object = state.get(*key.kind, key.ns, key.name);
      if (object && !visit(object)) return;
    }
    after = keys.back();
  }
}

}  // namespace coracle::api
