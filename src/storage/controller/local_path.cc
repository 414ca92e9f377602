// SPDX-License-Identifier: GPL-2.0-or-later
// Makes volumes that are directories of one node, for claims of classes with the provisioner
// coracle.io/local-path. The node that has the directory makes it when a pod first needs it, and
// sets it aside when the volume is deleted; only then it takes the finalizer away. A class with
// the parameter quota: "true" has the node keep them to their capacity
// (node/eviction/volume_quota.h).
#include "api/pod/claims.h"
#include "api/pod/volume_transfer.h"
#include "api/quantity.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/pods.h"
#include "storage/controller/provisioning.h"
#include "storage/controller/rows.h"

namespace coracle::controllers {

namespace {

constexpr std::string_view kHostname = "kubernetes.io/hostname";
constexpr std::string_view kDirectory = "/var/lib/coracle/storage";

// Why the claim asks for what a directory is not; empty: it can be had.
std::string_view refusal(json::Node claim, json::Node made_by) {
  for (const json::Node each : made_by["parameters"]) {
    if (each.key() != "quota" || (each.string() != "true" && each.string() != "false"))
      return R"(the only parameter is quota, "true" or "false")";
  }
  return unsupported_in_claim(claim);
}

// The node that a pod was found a place on. Without waiting for one there is a choice only where
// there is a single node.
std::string chosen_node(const Now& now, json::Node claim, json::Node made_by) {
  const std::string_view selected = claim["metadata"]["annotations"][api::kSelectedNode].string();
  if (!selected.empty()) return std::string(selected);
  if (made_by["volumeBindingMode"].string() == "WaitForFirstConsumer") return {};
  const Census::Nodes& nodes = now.census.nodes();
  return nodes.size() == 1 ? nodes.begin()->first : std::string();
}

void write_place(json::Node spec, std::string_view path, std::string_view hostname) {
  spec.object("local").set("path", path);
  const json::Node requirement = spec.object("nodeAffinity")
                                     .object("required")
                                     .array("nodeSelectorTerms")
                                     .append_object()
                                     .array("matchExpressions")
                                     .append_object();
  requirement.set("key", kHostname);
  requirement.set("operator", "In");
  requirement.array("values").append(hostname);
}

std::string_view hostname_of(json::Node node) {
  const json::Node metadata = node["metadata"];
  return metadata["labels"][kHostname].string(metadata["name"].string());
}

api::Call create_volume(const Parsed& claim, json::Node made_by, json::Node node) {
  json::Tree tree;
  const json::Node volume = new_volume(tree, claim, made_by, api::kLocalPath, api::kLocalPath);
  const json::Node metadata = volume["metadata"];
  metadata["annotations"].set(api::kDirectoryCreated, "false");
  if (const json::Node quota = made_by["parameters"]["quota"])
    metadata["annotations"].set(api::kQuota, quota);
  place_local_volume(volume["spec"], metadata["name"].string(), node);
  return create_call(api::kPersistentVolume, volume);
}

void provision(const Now& now, const Parsed& claim, json::Node made_by, api::Plan& plan) {
  const std::string_view why = refusal(claim.node, made_by);
  if (!why.empty()) return fail_provisioning(claim, why, plan);
  const std::string name = chosen_node(now, claim.node, made_by);
  if (name.empty()) {
    if (made_by["volumeBindingMode"].string() == "WaitForFirstConsumer") return;
    return fail_provisioning(claim,
                             "no node was specified; volumeBindingMode WaitForFirstConsumer "
                             "lets the scheduler choose one",
                             plan);
  }
  const api::ObjectRef node = now.state.get(api::kNode, {}, name);
  if (!node) {  // the scheduler shall choose again
    claim.node["metadata"]["annotations"].remove(api::kSelectedNode);
    plan.calls.push_back(update_call(claim));
    return;
  }
  add_provisioning(claim, create_volume(claim, made_by, parse(node).node), plan);
}

bool is_ours(json::Node volume) {
  return volume["metadata"]["annotations"][api::kProvisionedBy].string() == api::kLocalPath;
}

// A directory grows by a word. Whether its class allows that, admission has asked.
void expand(const Now& now, const Parsed& claim, api::Plan& plan) {
  const json::Node spec = claim.node["spec"];
  const std::string_view wanted = spec["resources"]["requests"]["storage"].string("0");
  const auto raise = [&](json::Node capacity) {
    if (api::compare_quantities(wanted, capacity["storage"].string(wanted)) <= 0) return false;
    capacity.set("storage", wanted);
    return true;
  };
  if (!raise(claim.node["status"]["capacity"])) return;
  const api::ObjectRef object =
      now.state.get(api::kPersistentVolume, {}, spec["volumeName"].string());
  if (!object) return;
  const Parsed volume = parse(object);
  if (!is_ours(volume.node) || !api::is_reserved_for(volume.node, claim.node)) return;
  plan.slow_start = true;  // the claim tells of it only once the volume has grown
  if (raise(volume.node["spec"]["capacity"])) plan.calls.push_back(update_call(volume));
  plan.add(update_call(claim, api::Subresource::kStatus),
           {claim.ref, false, "VolumeResizeSuccessful", "Resize volume succeeded", {}});
}

void plan_claim(const Now& now, const Parsed& claim, api::Plan& plan) {
  if (api::is_bound(claim.node)) return expand(now, claim, plan);
  if (claim.ref->deleting() || !claim.node["spec"]["volumeName"].string().empty() ||
      claim.node["metadata"]["annotations"][kStorageProvisioner].string() != api::kLocalPath ||
      now.state.get(api::kPersistentVolume, {}, provisioned_volume_name(*claim.ref)))
    return;
  const api::ObjectRef made_by =
      now.state.get(api::kStorageClass, {}, api::storage_class_of(claim.node));
  if (made_by) provision(now, claim, parse(made_by).node, plan);
}

void plan_volume(const Now& now, const Parsed& volume, api::Plan& plan) {
  if (!is_ours(volume.node)) return;
  const std::string_view phase = volume.node["status"]["phase"].string();
  const bool remove = volume.node["spec"]["persistentVolumeReclaimPolicy"].string() == "Delete";
  if (!volume.ref->deleting()) {
    if (remove && phase == "Released") plan.calls.push_back(delete_call(*volume.ref));
    return;
  }
  const bool held = phase == "Bound" || !has_finalizer(volume.node, api::kLocalPath);
  if (held || (remove && has_pinned_node(now.state, volume.node))) return;
  remove_finalizer(volume.node, api::kLocalPath);
  plan.calls.push_back(update_call(volume));
}

Result<api::Plan> plan_local_path(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(*key.kind, key.ns, key.name);
  if (!object) return plan;
  if (key.kind == &api::kPersistentVolume)
    plan_volume(now, parse(object), plan);
  else if (key.kind == &api::kPersistentVolumeClaim)
    plan_claim(now, parse(object), plan);
  return plan;
}

// A node or a class that comes may be what a claim lacked; with a node, its directories go.
void wake_ours(const News& change, const api::State& state, Keys& keys) {
  if (change.type == api::ChangeType::kDeleted)
    keys.insert_group(state, api::related(api::Relation::kVolumeOfDriver, {api::kLocalPath}));
  else if (change.type == api::ChangeType::kAdded && !change.is_found)
    keys.insert_group(state, api::related(api::Relation::kUnboundClaim));
}

constexpr Watch kWatches[] = {{&api::kPersistentVolumeClaim, wake_itself},
                              {&api::kPersistentVolume, wake_itself},
                              {&api::kNode, wake_ours},
                              {&api::kStorageClass, wake_ours}};

}  // namespace

bool has_pinned_node(const api::State& state, json::Node volume) {
  const std::string_view host = api::pinned_host(volume);
  json::Tree named_tree;
  const api::ObjectRef named = state.get(api::kNode, {}, host);
  if (named && hostname_of(named->parse(named_tree)) == host) return true;
  bool found = false;
  const bool is_complete = api::for_each(state, api::kNode, {}, [&](const api::ObjectRef& object) {
    json::Tree tree;
    if (!found) found = hostname_of(object->parse(tree)) == host;
  });
  return found || !is_complete;
}

void place_local_volume(json::Node spec, std::string_view name, json::Node node) {
  const std::string_view directory =
      node["metadata"]["annotations"][api::kStorageDirectory].string(kDirectory);
  write_place(spec, join({directory, "/", name}), hostname_of(node));
}

const Controller kLocalPathController{"coracle.io/local-path", kWatches, plan_local_path, nullptr};

}  // namespace coracle::controllers
