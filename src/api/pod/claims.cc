// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/claims.h"

#include <set>

#include "api/quantity.h"
#include "api/relations.h"
#include "api/selector.h"
#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::api {

namespace {

constexpr std::string_view kOldClass = "volume.beta.kubernetes.io/storage-class";

std::string_view storage_of(json::Node list) {
  return list["storage"].string("0");
}

bool has_modes(json::Node has, json::Node wants) {
  std::set<std::string_view> offered;  // Each list may repeat a mode any number of times.
  for (const json::Node mode : has)
    offered.insert(mode.string());
  for (const json::Node mode : wants) {
    if (!offered.contains(mode.string())) return false;
  }
  return true;
}

// volumeMode is filled in by default.
bool same_mode(json::Node volume, json::Node claim) {
  constexpr std::string_view kFilesystem = "Filesystem";
  return volume["volumeMode"].string(kFilesystem) == claim["volumeMode"].string(kFilesystem);
}

}  // namespace

std::string claim_of(json::Node volume, std::string_view pod_name) {
  if (const json::Node named = volume["persistentVolumeClaim"])
    return std::string(named["claimName"].string());
  return volume["ephemeral"] ? join({pod_name, "-", volume["name"].string()}) : std::string();
}

std::vector<std::string> claims_of(json::Node pod) {
  std::vector<std::string> claims;
  std::set<std::string> seen;
  for (const json::Node volume : pod["spec"]["volumes"]) {
    std::string claim = claim_of(volume, pod["metadata"]["name"].string());
    if (!claim.empty() && seen.insert(claim).second) claims.push_back(std::move(claim));
  }
  return claims;
}

std::string_view storage_class_of(json::Node object) {
  const std::string_view old = object["metadata"]["annotations"][kOldClass].string();
  return old.empty() ? object["spec"]["storageClassName"].string() : old;
}

bool leaves_class_open(json::Node claim) {
  return !claim["spec"]["storageClassName"] && !claim["metadata"]["annotations"][kOldClass];
}

// Of several the newest counts.
std::string default_class(const State& state) {
  std::string chosen;
  std::string newest;
  for_each(state, kStorageClass, {}, [&](const ObjectRef& object) {
    json::Tree tree;
    const json::Node notes = parse_part(*object, {"metadata", "annotations"}, tree);
    if (notes["storageclass.kubernetes.io/is-default-class"].string() != "true" &&
        notes["storageclass.beta.kubernetes.io/is-default-class"].string() != "true")
      return;
    const std::string_view made = skim(object->text(), {"metadata", "creationTimestamp"});
    if (!chosen.empty() && made <= newest) return;
    newest = made;
    chosen = object->name();
  });
  return chosen;
}

bool is_bound(json::Node claim) {
  return !claim["spec"]["volumeName"].string().empty() &&
         claim["metadata"]["annotations"][kBindCompleted];
}

bool waits_for_consumer(const State& state, json::Node claim) {
  const std::string_view name = storage_class_of(claim);
  const ObjectRef found = name.empty() ? ObjectRef() : state.get(kStorageClass, {}, name);
  json::Tree tree;
  return found && found->parse(tree)["volumeBindingMode"].string() == "WaitForFirstConsumer";
}

bool is_reserved_for(json::Node volume, json::Node claim) {
  const json::Node wanted = volume["spec"]["claimRef"];
  const json::Node metadata = claim["metadata"];
  if (wanted["name"].string() != metadata["name"].string() ||
      wanted["namespace"].string() != metadata["namespace"].string())
    return false;
  const std::string_view uid = wanted["uid"].string();
  return uid.empty() || uid == metadata["uid"].string();
}

std::string_view mismatch(json::Node volume, json::Node claim) {
  const json::Node has = volume["spec"];
  const json::Node wants = claim["spec"];
  if (compare_quantities(storage_of(has["capacity"]), storage_of(wants["resources"]["requests"])) <
      0)
    return "requested PV is too small";
  if (storage_class_of(volume) != storage_class_of(claim)) return "storageClassName does not match";
  if (!same_mode(has, wants)) return "incompatible volumeMode";
  if (!has_modes(has["accessModes"], wants["accessModes"])) return "incompatible accessMode";
  return {};
}

ObjectRef find_reserved_volume(const State& state, json::Node claim) {
  ObjectRef found;
  const json::Node metadata = claim["metadata"];
  for_each_related(state,
                   related(Relation::kVolumeOfClaim,
                           {metadata["namespace"].string(), metadata["name"].string()}),
                   [&](const ObjectRef& object) {
                     json::Tree tree;
                     const json::Node volume = object->parse(tree);
                     if (mismatch(volume, claim).empty() && is_reserved_for(volume, claim))
                       found = object;
                     return !found;
                   });
  return found;
}

bool is_free_for(const Object& object, json::Node volume, json::Node claim) {
  const json::Node selector = claim["spec"]["selector"];
  return !volume["spec"]["claimRef"] && !object.deleting() &&
         volume["status"]["phase"].string() == "Available" && mismatch(volume, claim).empty() &&
         (!selector || LabelSelector::selects(selector, volume["metadata"]["labels"]));
}

// None is better than one of just the size that the claim asks for. Of very many it takes the
// smallest among the first.
ObjectRef find_free_volume(const State& state, json::Node claim) {
  ObjectRef best;
  std::string best_size;
  constexpr size_t kComparedVolumesMax = 256;
  size_t fitting = 0;
  bool is_decided = false;
  const auto compare = [&](const ObjectRef& object) {
    json::Tree tree;
    const json::Node volume = object->parse(tree);
    if (!is_free_for(*object, volume, claim)) return true;
    const std::string_view size = storage_of(volume["spec"]["capacity"]);
    if (!best || compare_quantities(size, best_size) < 0) {
      best = object;
      best_size = size;
    }
    is_decided =
        ++fitting == kComparedVolumesMax ||
        compare_quantities(best_size, storage_of(claim["spec"]["resources"]["requests"])) == 0;
    return !is_decided;
  };
  for (const Related group : free_volumes_for(state, claim)) {
    for_each_spread(state, group, claim["metadata"]["uid"].string(), compare);
    // The groups of sizes are in order, and those of a selector's values are not.
    if (is_decided || (best && !claim["spec"]["selector"])) break;
  }
  return best;
}

}  // namespace coracle::api
