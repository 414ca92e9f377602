// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/claims.h"

#include "api/pod/claims.h"
#include "api/pod/node_terms.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "storage/api/data_history.h"
#include "storage/node/volumes/block_volumes.h"
#include "storage/node/volumes/volume_directory.h"

namespace coracle::node {

namespace {

bool is_owned_by(const api::Object& claim, std::string_view uid) {
  json::Tree tree;
  if (!tree.parse(api::skim_value(claim.text(), {"metadata", "ownerReferences"}))) return false;
  for (const json::Node owner : tree.root()) {
    if (owner["controller"].boolean() && owner["uid"].string() == uid) return true;
  }
  return false;
}

// The name of the volume that the claim is bound to. A claim may be large, so it is not parsed.
Result<std::string> bound_name(json::Node pod, json::Node volume, const api::ObjectRef& object) {
  if (volume["ephemeral"] && !is_owned_by(*object, pod["metadata"]["uid"].string()))
    return fail(Code::kConflict,
                join({"PVC ", object->ns(), "/", object->name(), " was not created for pod ",
                      object->ns(), "/", pod["metadata"]["name"].string(), " (pod is not owner)"}));
  if (api::skim(object->text(), {"status", "phase"}) != "Bound")
    return fail(Code::kConflict, "PVC is not bound");
  std::string name(api::skim(object->text(), {"spec", "volumeName"}));
  if (name.empty()) return fail(Code::kConflict, "PVC has empty pvc.Spec.VolumeName");
  return name;
}

// A claim that is being deleted stays for the pods that have it, and takes no others.
enum class User : uint8_t { kNew, kPresent };

Result<json::Node> find_volume_of(
    const api::State& state, json::Node pod, json::Node volume, User user, json::Tree& tree) {
  const std::string wanted = api::claim_of(volume, pod["metadata"]["name"].string());
  const api::ObjectRef claim =
      state.get(api::kPersistentVolumeClaim, pod["metadata"]["namespace"].string(), wanted);
  if (!claim)
    return fail(Code::kNotFound,
                join({"failed to fetch PVC from API server: persistentvolumeclaims \"", wanted,
                      "\" not found"}));
  if (user == User::kNew && claim->deleting()) return fail(Code::kConflict, "PVC is being deleted");
  const std::string name = TRY(bound_name(pod, volume, claim));
  const api::ObjectRef object = state.get(api::kPersistentVolume, {}, name);
  if (!object)
    return fail(Code::kNotFound,
                join({"failed to fetch PV ", name, " from API server: persistentvolumes \"", name,
                      "\" not found"}));
  const json::Node found = object->parse(tree);
  if (found["spec"]["claimRef"]["uid"].string() != claim->uid())
    return fail(Code::kConflict, join({"found PV object ", name,
                                       " with an incorrect pv.Spec.ClaimRef.UID that does not "
                                       "match PVC UID ",
                                       claim->uid()}));
  return found;
}

bool reaches_here(const api::State& state, std::string_view node_name, json::Node volume) {
  const json::Node required = volume["spec"]["nodeAffinity"]["required"];
  if (!required) return true;
  const api::ObjectRef node = state.get(api::kNode, {}, node_name);
  json::Tree tree;
  return node && api::any_term_matches(required["nodeSelectorTerms"], node->parse(tree));
}

bool has_run_a_container(json::Node pod) {
  for (const std::string_view list : {"initContainerStatuses", "containerStatuses"}) {
    for (const json::Node status : pod["status"][list]) {
      if (status["containerID"]) return true;
    }
  }
  return false;
}

// Without the annotation, only the Pod that a volume was provisioned for is known to be its first.
bool is_first_user(json::Node pod, json::Node volume) {
  if (has_run_a_container(pod)) return false;
  const json::Node metadata = volume["metadata"];
  return metadata["annotations"][api::kDirectoryCreated] ||
         pod["metadata"]["creationTimestamp"].string() <= metadata["creationTimestamp"].string();
}

Result<> check_claim(const api::State& state,
                     json::Node pod,
                     json::Node volume,
                     std::string_view node_name) {
  json::Tree tree;
  const Result<json::Node> found = find_volume_of(state, pod, volume, User::kNew, tree);
  const json::Node metadata = pod["metadata"];
  const std::string_view own = volume["name"].string();
  const std::string context =
      join({"Unable to attach or mount volumes: unmounted volumes=[", own,
            "], unattached volumes=[], failed to process volumes=[", own, "]"});
  if (!found)
    return fail(
        found.error().code,
        join({context, ": error processing PVC ", metadata["namespace"].string(), "/",
              api::claim_of(volume, metadata["name"].string()), ": ", found.error().message}));
  const VolumeSource source{volume, *found};
  if (const json::Node lock = (*found)["metadata"]["annotations"][api::kVolumeLocked])
    return explain_set_up(source.name(), fail(Code::kConflict, std::string(lock.string())));
  if (!reaches_here(state, node_name, *found))
    return fail(Code::kConflict, join({"MountVolume.NodeAffinity check failed for volume \"",
                                       source.name(), "\" : no matching NodeSelectorTerms"}));
  if (const auto type = volume_type(source); !type)
    return explain_set_up(source.name(), type.error());
  return check_volume_mode(pod, own, source.is_block()).with(context);
}

}  // namespace

Result<VolumeLocation> locate_local(const VolumeContext& context, const VolumeSource& source) {
  return VolumeLocation{
      .path =
          VolumeDirectory(context.disk, context.node_directory, source.persistent_volume).path(),
      .needs_fs_group = true};
}

Result<> prepare_local(const VolumeContext& context,
                       const VolumeSource& source,
                       const VolumeLocation&) {
  const json::Node found = source.persistent_volume;
  const json::Node spec = source.spec();
  VolumeDirectory directory(context.disk, context.node_directory, found);
  if (directory.exists()) return {};
  const std::string& path = directory.path();
  if (!directory.is_provisioned())
    return fail(Code::kNotFound, join({"path \"", path, "\" does not exist"}));
  if (!directory.was_created() && is_first_user(context.pod, found)) return directory.create();
  static_cast<void>(directory.remember());
  const std::string missing =
      join({"the data of claim \"", spec["claimRef"]["name"].string(), "\" are missing: ", path,
            " does not exist on node ", context.place.node_name, ". "});
  std::string holder(found["metadata"]["annotations"][api::kNewerCopy].string());
  if (holder.empty()) holder = directory.moved_to();
  if (!holder.empty())
    return fail(Code::kNotFound,
                join({missing, "They were moved to node ", holder,
                      ", which a restored cluster state does not show. The claim returns to them "
                      "when that node is ready; see `coracle volume kept`"}));
  return fail(Code::kNotFound, join({missing,
                                     "Look for a copy with `coracle volume kept`, or use `coracle "
                                     "backup restore` or `coracle volume import`. Only if "
                                     "there is none, run `mkdir -p -m 777 ",
                                     path, "` there to start without the data"}));
}

bool is_claim(json::Node volume) {
  return volume["persistentVolumeClaim"] || volume["ephemeral"];
}

Result<json::Node> claimed_volume(const api::State& state,
                                  json::Node pod,
                                  json::Node volume,
                                  json::Tree& tree) {
  return find_volume_of(state, pod, volume, User::kPresent, tree);
}

std::vector<std::string> used_volumes(const api::State& state, json::Node pod) {
  std::vector<std::string> texts;
  if (!has_run_a_container(pod)) return texts;
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (!is_claim(volume)) continue;
    json::Tree tree;
    if (const Result<json::Node> found = claimed_volume(state, pod, volume, tree))
      texts.push_back(json::write(*found));
  }
  return texts;
}

std::vector<std::string> new_claim_directories(const VolumeContext& context) {
  std::vector<std::string> paths;
  for (const json::Node volume : context.pod["spec"]["volumes"]) {
    if (!is_claim(volume)) continue;
    json::Tree tree;
    const Result<json::Node> found = claimed_volume(context.state, context.pod, volume, tree);
    if (!found) continue;
    const VolumeDirectory directory(context.disk, context.node_directory, *found);
    if (directory.is_provisioned() && !directory.was_created()) paths.push_back(directory.path());
  }
  return paths;
}

Result<> check_claims(const api::State& state, json::Node pod, std::string_view node_name) {
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (is_claim(volume)) TRY(check_claim(state, pod, volume, node_name));
  }
  return {};
}

}  // namespace coracle::node
