// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/relations.h"

#include <algorithm>
#include <bit>
#include <map>

#include "api/load_balancer.h"
#include "api/network/address_pool.h"
#include "api/network/attachments.h"
#include "api/pod/claims.h"
#include "api/pod/pod_phase.h"
#include "api/pod/volume_transfer.h"
#include "api/quantity.h"
#include "api/secret_types.h"
#include "api/selector.h"
#include "api/skim.h"
#include "base/search.h"
#include "base/sort.h"

namespace coracle::api {
namespace {

constexpr unsigned kHashBits = 48;
// An object with more labels is a candidate for every selector of its namespace.
constexpr size_t kIndexedLabelsMax = 24;
constexpr std::string_view kManyLabels = "*";  // no label has this value

constexpr const Kind* kAdoptedKinds[] = {&kPod, &kReplicaSet, &kControllerRevision,
                                         &kEndpointSlice};
constexpr const Kind* kSelectingKinds[] = {
    &kDeployment, &kReplicaSet, &kReplicationController, &kStatefulSet,
    &kDaemonSet,  &kJob,        &kPodDisruptionBudget};

using Groups = std::vector<Related>;

// Calls `f` with the text of each element of a JSON array.
template <class F>
void for_each_element(std::string_view array, F f) {
  Skimmer skimmer(array);
  if (!skimmer.take('[') || skimmer.take(']')) return;
  do {
    f(skimmer.take_value());
  } while (skimmer.take(','));
}

// The values of a JSON object of labels, which need no escapes.
std::vector<std::string_view> label_values(std::string_view labels) {
  std::vector<std::string_view> values;
  Skimmer skimmer(labels);
  std::string_view text;
  for (char before = '{'; skimmer.take(before) && skimmer.take_string(text) && skimmer.take(':') &&
                          skimmer.take_string(text);
       before = ',')
    values.push_back(text);
  return values;
}

std::vector<std::string_view> label_values(const Object& object) {
  return label_values(skim_value(object.text(), {"metadata", "labels"}));
}

// Only by the values: the labels of a Job's Pod have its name and its UID twice each.
void add_labels(Relation relation, const Object& object, Groups& groups) {
  const std::string_view kind = object.kind().name;
  groups.push_back(related(relation, {kind, object.ns()}));
  std::vector<std::string_view> values = label_values(object);
  if (values.size() > kIndexedLabelsMax) values = {kManyLabels};
  for (const std::string_view value : values)
    groups.push_back(related(relation, {kind, object.ns(), value}));
}

void add_owners(const Object& object, Groups& groups) {
  bool has_controller = false;
  if (object.has_owners()) {
    for_each_element(skim_value(object.text(), {"metadata", "ownerReferences"}),
                     [&](std::string_view owner) {
                       json::Tree tree;
                       std::string_view uid = skim(owner, {"uid"});
                       if (contains(uid, "\\") && tree.parse(owner))
                         uid = tree.root()["uid"].string();
                       groups.push_back(related(Relation::kOwner, {uid}));
                       has_controller = has_controller || contains(owner, "\"controller\":true");
                     });
  }
  if (!has_controller && std::ranges::count(kAdoptedKinds, &object.kind()) > 0)
    add_labels(Relation::kOrphan, object, groups);
}

// One value that it demands suffices. The longest is the most likely to be its own.
void add_selector(const Object& object, Groups& groups) {
  std::string_view labels = skim_value(object.text(), {"spec", "selector"});
  if (&object.kind() != &kReplicationController) labels = skim_value(labels, {"matchLabels"});
  const std::vector<std::string_view> values = label_values(labels);
  const std::string_view kind = object.kind().name;
  groups.push_back(
      values.empty()
          ? related(Relation::kSelector, {kind, object.ns()})
          : related(Relation::kSelector,
                    {kind, object.ns(), std::ranges::max(values, {}, &std::string_view::size)}));
}

void add_pod(const Object& pod, Groups& groups) {
  add_labels(Relation::kLabelledPod, pod, groups);
  const std::string_view rest = pod.after_metadata();
  if (const std::string_view node = node_of(pod); !node.empty()) {
    groups.push_back(related(Relation::kPodOnNode, {node}));
    if (has_a_place(pod))
      groups.push_back(related(Relation::kPlacedPod, {node}));
    else if (!pod.deleting())
      groups.push_back(related(Relation::kUnplacedPod, {node}));
    if (pod.deleting()) groups.push_back(related(Relation::kDeletingPod, {{}, node}));
    if (contains(pod.text().substr(0, pod.text().size() - rest.size()), kNetworksAnnotation))
      groups.push_back(related(Relation::kPodWithNetworks));
  }
  if (pod.deleting()) groups.push_back(related(Relation::kDeletingPod, {pod.ns()}));
  if (contains(rest, "\"podIPs\"")) groups.push_back(related(Relation::kPodWithAddress));
  if (pod.text().size() > kOrdinaryPodBytes)
    groups.push_back(related(Relation::kLargePod, {pod.ns()}));
  if (!pod.deleting() &&
      (contains(rest, R"("phase":"Succeeded")") || contains(rest, R"("phase":"Failed")")))
    groups.push_back(related(Relation::kEndedPod));
  if (!contains(rest, "laim")) return;  // One search spares most Pods the three below.
  if (contains(rest, "\"claimName\"") || contains(rest, "\"volumeClaimTemplate\"")) {
    const Relation use = node_of(pod).empty() ? Relation::kWaitingClaimUser : Relation::kClaimUser;
    json::Tree tree;
    for (const json::Node volume : parse_part(pod, {"spec", "volumes"}, tree)) {
      if (const std::string claim = claim_of(volume, pod.name()); !claim.empty())
        groups.push_back(related(use, {pod.ns(), claim}));
    }
  }
  if (!contains(rest, "\"resourceClaims\"")) return;
  for_each_element(skim_value(pod.text(), {"spec", "resourceClaims"}), [&](std::string_view entry) {
    for (const std::string_view member : {"resourceClaimName", "resourceClaimTemplateName"}) {
      if (const std::string_view name = skim(entry, {member}); !name.empty())
        groups.push_back(related(Relation::kDeviceUser, {pod.ns(), name}));
    }
  });
}

void add_claim(const Object& object, Groups& groups) {
  json::Tree tree;
  const json::Node claim = object.parse(tree);
  if (const std::string_view volume = claim["spec"]["volumeName"].string(); !volume.empty())
    groups.push_back(related(Relation::kClaimOfVolume, {volume}));
  if (contains(skim_value(object.text(), {"metadata"}), kBackupLabel))  // The annotations begin so.
    groups.push_back(related(Relation::kClaimForBackup));
  if (is_bound(claim)) return;
  groups.push_back(related(Relation::kUnboundClaim));
  groups.push_back(related(Relation::kUnboundClaim, {storage_class_of(claim)}));
}

uint64_t storage_bytes(json::Node resources) {
  const int64_t bytes = quantity_value(resources["storage"].string()).value_or(INT64_MAX);
  return static_cast<uint64_t>(std::max<int64_t>(bytes, 1));
}

constexpr std::string_view kAccessModes[] = {"ReadWriteOnce", "ReadOnlyMany", "ReadWriteMany",
                                             "ReadWriteOncePod"};

unsigned access_mode_bits(json::Node object) {
  unsigned bits = 0;
  for (const json::Node mode : object["spec"]["accessModes"])
    bits |= 1u << (std::ranges::find(kAccessModes, mode.string()) - kAccessModes);
  return bits;
}

uint64_t lowest_bit(uint64_t number) {
  return uint64_t{1} << std::countr_zero(number);
}

// The volumes with exactly these modes, and a size from `size` to below size + lowest_bit(size). As
// in a Fenwick tree, few such ranges contain one size, and few together hold all larger ones.
Related free_by_size(json::Node object, unsigned modes, uint64_t size) {
  return related(Relation::kFreeVolume,
                 {storage_class_of(object), object["spec"]["volumeMode"].string("Filesystem"),
                  std::to_string(modes), std::to_string(size)});
}

// Each node that reaches the volume is at one of these.
std::vector<VolumeLocation> locations_of(json::Node volume) {
  constexpr size_t kLocationsMax = 8;
  std::vector<VolumeLocation> locations;
  for (const json::Node term : volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"]) {
    json::Node chosen;
    for (const json::Node each : term["matchExpressions"]) {
      if (each["operator"].string() == "In" &&
          (!chosen || each["key"].string() == "kubernetes.io/hostname"))
        chosen = each;
    }
    if (!chosen || locations.size() + chosen["values"].size() > kLocationsMax)
      return {VolumeLocation()};
    for (const json::Node value : chosen["values"])
      locations.push_back({std::string(chosen["key"].string()), std::string(value.string())});
  }
  if (locations.empty()) locations.emplace_back();
  return locations;
}

// Claims find it by its size, the scheduler also by its location, and selectors by its labels.
void add_free_volume(const Object& object, json::Node volume, Groups& groups) {
  const std::vector<VolumeLocation> locations = locations_of(volume);
  for (uint64_t size = storage_bytes(volume["spec"]["capacity"]); size > 0;
       size -= lowest_bit(size)) {
    const Related group = free_by_size(volume, access_mode_bits(volume), size);
    groups.push_back(group);
    for (const VolumeLocation& location : locations)
      groups.push_back(at_location(group, location));
  }
  add_labels(Relation::kFreeVolume, object, groups);
}

void add_volume(const Object& object, Groups& groups) {
  json::Tree tree;
  const json::Node volume = object.parse(tree);
  const json::Node claim = volume["spec"]["claimRef"];
  if (claim)
    groups.push_back(
        related(Relation::kVolumeOfClaim, {claim["namespace"].string(), claim["name"].string()}));
  else if (volume["status"]["phase"].string() == "Available" && !object.deleting())
    add_free_volume(object, volume, groups);
  for (const json::Node driver :
       {volume["spec"]["csi"]["driver"], volume["metadata"]["annotations"][kProvisionedBy]}) {
    if (driver) groups.push_back(related(Relation::kVolumeOfDriver, {driver.string()}));
  }
}

void add_attachment(const Object& object, Groups& groups) {
  json::Tree tree;
  const json::Node spec = parse_part(object, {"spec"}, tree);
  groups.push_back(
      related(Relation::kAttachmentOfVolume, {spec["source"]["persistentVolumeName"].string()}));
  groups.push_back(related(Relation::kAttachmentOnNode, {spec["nodeName"].string()}));
}

void add_autoscaler(const Object& scaler, Groups& groups) {
  const std::string_view target = skim_value(scaler.text(), {"spec", "scaleTargetRef"});
  const std::string_view version = skim(target, {"apiVersion"});
  groups.push_back(version == "apps/v1" || version == "v1"
                       ? related(Relation::kAutoscaler, {scaler.ns(), skim(target, {"name"})})
                       : related(Relation::kAutoscaler, {scaler.ns()}));
}

void add_ingress_addresses(const Object& object, Groups& groups) {
  if (!contains(object.after_metadata(), "\"ingress\"")) return;
  json::Tree tree;
  const json::Node service = object.parse(tree);
  for (const json::Node each : service["status"]["loadBalancer"]["ingress"]) {
    if (const std::optional<Ip> address = parse_ip(each["ip"].string()))
      groups.push_back(related(Relation::kIngressHolder, {address->text()}));
  }
  for (const Ip& address : pool_addresses(service))
    groups.push_back(related(Relation::kPoolHolder, {address.text()}));
}

void add_service(const Object& service, Groups& groups) {
  add_ingress_addresses(service, groups);
  if (!may_be_load_balancer(service)) return;
  groups.push_back(related(Relation::kBalancer));
  if (!is_own_balancer_class(skim(service.text(), {"spec", "loadBalancerClass"}))) return;
  const bool is_served =
      skim_value(service.text(), {"status", "loadBalancer", "ingress"}).starts_with("[{");
  for_each_element(skim_value(service.text(), {"spec", "ports"}), [&](std::string_view port) {
    const std::string_view number = skim_value(port, {"port"});
    groups.push_back(balancers_with(number, skim(port, {"protocol"}), false));
    if (is_served) groups.push_back(balancers_with(number, skim(port, {"protocol"}), true));
  });
}

Groups selectors_of_values(const Kind& kind,
                           std::string_view ns,
                           const std::vector<std::string_view>& values) {
  Groups groups{related(Relation::kSelector, {kind.name, ns})};
  for (const std::string_view value : values)
    groups.push_back(related(Relation::kSelector, {kind.name, ns, value}));
  sort(groups);
  groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
  return groups;
}

}  // namespace

// FNV-1a, so that the order is the same on every run and machine.
Related related(Relation relation, std::initializer_list<std::string_view> words) {
  constexpr uint64_t kPrime = 0x100000001B3u;
  uint64_t hash = 0xCBF29CE484222325u;
  for (const std::string_view word : words) {
    for (const char c : word)
      hash = (hash ^ static_cast<uint8_t>(c)) * kPrime;
    hash = (hash ^ 0x100) * kPrime;
  }
  hash = (hash ^ hash >> kHashBits) & ((uint64_t{1} << kHashBits) - 1);
  return Related{uint64_t{static_cast<uint8_t>(relation)} << kHashBits | hash};
}

Relation relation_of(Related group) {
  return static_cast<Relation>(static_cast<uint64_t>(group) >> kHashBits);
}

const Kind* sole_kind_of(Relation relation) {
  if (relation >= Relation::kAttachmentOfVolume) return &kVolumeAttachment;
  if (relation >= Relation::kVolumeOfClaim) return &kPersistentVolume;
  if (relation >= Relation::kClaimOfVolume) return &kPersistentVolumeClaim;
  if (relation >= Relation::kLabelledPod) return &kPod;
  constexpr std::pair<Relation, const Kind*> kOthers[] = {
      {Relation::kAccountToken, &kSecret},
      {Relation::kAnyQuota, &kResourceQuota},
      {Relation::kAnyDaemonSet, &kDaemonSet},
      {Relation::kBudget, &kPodDisruptionBudget},
      {Relation::kAggregatingRole, &kClusterRole},
      {Relation::kAutoscaler, &kHorizontalPodAutoscaler},
      {Relation::kBalancer, &kService},
      {Relation::kIngressHolder, &kService},
      {Relation::kPoolHolder, &kService}};
  for (const auto& [each, kind] : kOthers) {
    if (each == relation) return kind;
  }
  return nullptr;
}

Related balancers_with(std::string_view port, std::string_view protocol, bool are_served) {
  return related(Relation::kBalancer,
                 {port, protocol.empty() ? "TCP" : protocol, are_served ? "served" : ""});
}

bool has_relations_beside_owners(const Kind& kind) {
  constexpr const Kind* kOthers[] = {
      &kPersistentVolumeClaim,   &kPersistentVolume, &kVolumeAttachment,
      &kResourceQuota,           &kSecret,           &kClusterRole,
      &kHorizontalPodAutoscaler, &kService};
  return std::ranges::count(kAdoptedKinds, &kind) + std::ranges::count(kSelectingKinds, &kind) +
             std::ranges::count(kOthers, &kind) >
         0;
}

std::vector<Related> relations_of(const Object& object) {
  Groups groups;
  const Kind* kind = &object.kind();
  add_owners(object, groups);
  if (kind == &kPod)
    add_pod(object, groups);
  else if (kind == &kPersistentVolumeClaim)
    add_claim(object, groups);
  else if (kind == &kPersistentVolume)
    add_volume(object, groups);
  else if (kind == &kVolumeAttachment)
    add_attachment(object, groups);
  else if (kind == &kResourceQuota)
    groups.push_back(related(Relation::kAnyQuota));
  else if (kind == &kSecret && contains(object.text(), kAccountTokenType))
    groups.push_back(related(Relation::kAccountToken, {object.ns()}));
  else if (kind == &kClusterRole && contains(object.after_metadata(), "\"aggregationRule\""))
    groups.push_back(related(Relation::kAggregatingRole));
  else if (kind == &kHorizontalPodAutoscaler)
    add_autoscaler(object, groups);
  else if (kind == &kService)
    add_service(object, groups);
  else if (std::ranges::count(kSelectingKinds, kind) > 0)
    add_selector(object, groups);
  if (kind == &kDaemonSet) groups.push_back(related(Relation::kAnyDaemonSet));
  if (kind == &kPodDisruptionBudget) groups.push_back(related(Relation::kBudget, {object.ns()}));
  sort(groups);
  groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
  return groups;
}

// The limit grows until one choice is below it, so no large group is counted to its end.
std::vector<Related> by_labels(const State& state,
                               Relation relation,
                               const Kind& kind,
                               std::string_view ns,
                               const LabelSelector& selector) {
  if (selector.matches_nothing()) return {};
  std::vector<Groups> choices;
  for (const std::span<const std::string> values : selector.required_values()) {
    Groups& groups = choices.emplace_back(1, related(relation, {kind.name, ns, kManyLabels}));
    for (const std::string& value : values)
      groups.push_back(related(relation, {kind.name, ns, value}));
  }
  if (choices.empty()) return {related(relation, {kind.name, ns})};
  for (size_t limit = 16; choices.size() > 1; limit *= 8) {
    for (Groups& groups : choices) {
      if (count_related(state, groups, limit) < limit) return std::move(groups);
    }
  }
  return std::move(choices.front());
}

std::vector<Related> selectors_of(const Kind& kind, const Object& object) {
  return selectors_of_values(kind, object.ns(), label_values(object));
}

std::vector<Related> selectors_of(const Kind& kind, std::string_view ns, json::Node labels) {
  std::vector<std::string_view> values;
  for (const json::Node label : labels)
    values.push_back(label.string());
  return selectors_of_values(kind, ns, values);
}

std::vector<Related> free_volumes_for(const State& state, json::Node claim) {
  const json::Node spec = claim["spec"];
  if (const LabelSelector selector = LabelSelector::from_object(spec["selector"]);
      spec["selector"] && !selector.required_values().empty())
    return by_labels(state, Relation::kFreeVolume, kPersistentVolume, {}, selector);
  if (count_related(state, related(Relation::kFreeVolume, {kPersistentVolume.name, {}}), 1) == 0)
    return {};
  return free_volumes_by_size(claim);
}

std::vector<Related> free_volumes_by_size(json::Node claim) {
  const unsigned wanted = access_mode_bits(claim);
  constexpr unsigned kSharedModes = 7;  // ReadWriteOncePod stands alone.
  Groups groups;
  for (uint64_t size = storage_bytes(claim["spec"]["resources"]["requests"]); size <= INT64_MAX;
       size += lowest_bit(size)) {
    for (unsigned modes = wanted; modes <= std::max(wanted, kSharedModes); ++modes) {
      if ((modes & wanted) == wanted) groups.push_back(free_by_size(claim, modes, size));
    }
  }
  return groups;
}

Related at_location(Related group, const VolumeLocation& location) {
  return related(Relation::kFreeVolume,
                 {std::to_string(static_cast<uint64_t>(group)), location.label, location.value});
}

size_t count_related(const State& state, const std::vector<Related>& groups, size_t limit) {
  size_t count = 0;
  for (const Related group : groups)
    count += count_related(state, group, limit - count);
  return count;
}

size_t count_related(const State& state, Related group, size_t limit) {
  size_t count = 0;
  if (limit > 0)
    for_each_related_key(state, group, nullptr, [&](const Key&) { return ++count < limit; });
  return count;
}

void list_related(const State& state, Related group, Visitor& visitor) {
  struct Reader final : KeyVisitor {
    Reader(const State& from, Visitor& to) : state(from), visitor(to) {}
    bool visit(const Key& key) override {
      if (const ObjectRef object = state.get(*key.kind, key.ns, key.name))
        return visitor.visit(object);
      if (!state.lacks(*key.kind, key.ns, key.name))
        on_unreadable(storage_key(*key.kind, key.ns, key.name));
      return true;
    }
    void on_unreadable(std::string_view key) override { visitor.on_unreadable(key); }
    const State& state;
    Visitor& visitor;
  } reader(state, visitor);
  state.list_related_keys(group, nullptr, reader);
}

// Good enough for states that hold little.
void State::list_related_keys(Related group, const Key* after, KeyVisitor& visitor) const {
  struct Search final : Visitor {
    Search(Related wanted, KeyVisitor& to) : group(wanted), visitor(to) {}
    bool visit(const ObjectRef& object) override {
      if (std::ranges::count(relations_of(*object), group) > 0)
        found[object->key()] = api::key_of(*object);
      return true;
    }
    void on_unreadable(std::string_view key) override { visitor.on_unreadable(key); }
    Related group;
    KeyVisitor& visitor;
    std::map<std::string, Key> found;
  } search(group, visitor);
  const Kind* sole = sole_kind_of(relation_of(group));
  for (const Kind* kind : all_kinds()) {
    if (sole == nullptr || kind == sole) list(*kind, {}, search);
  }
  const std::string first =
      after == nullptr ? "" : storage_key(*after->kind, after->ns, after->name);
  for (auto each = search.found.upper_bound(first); each != search.found.end(); ++each) {
    if (!visitor.visit(each->second)) return;
  }
}

}  // namespace coracle::api
