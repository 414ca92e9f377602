// SPDX-License-Identifier: GPL-2.0-or-later
// The life of ResourceClaims around the scheduler's allocation (upstream
// pkg/controller/resourceclaim): it makes them from templates, frees their devices when their Pods
// are done, and makes the DeviceClass of Coracle's own driver when the first node has devices.
#include "api/device/claims.h"
#include "api/device/kinds.h"
#include "api/pod/list_limits.h"
#include "api/pod/pod_phase.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/pods.h"
#include "controllers/rows.h"

namespace coracle::controllers {
namespace {

// A Pod that is deleted before it has a node will never run.
bool is_done_with_claims(const Parsed& pod) {
  return api::has_ended(pod.node) ||
         (pod.ref->deleting() && pod.node["spec"]["nodeName"].string().empty());
}

bool is_active_consumer(const api::State& state, std::string_view ns, json::Node reference) {
  const std::string_view name = reference["name"].string();
  const api::ObjectRef pod = state.get(api::kPod, ns, name);
  if (!pod) return !state.lacks(api::kPod, ns, name);
  return pod->uid() == reference["uid"].string() && !is_done_with_claims(parse(pod));
}

api::Call claim_from_template(const Parsed& pod, json::Node entry, const Parsed& model) {
  constexpr size_t kPartMax = 28;  // of the 58 bytes that generateName keeps
  const auto part = [](std::string_view name) {
    name = name.substr(0, kPartMax);
    return name.substr(0, name.find_last_not_of(".-") + 1);
  };
  json::Tree tree;
  const json::Node claim = tree.make_object();
  claim.set("kind", "ResourceClaim");
  claim.set("apiVersion", "resource.k8s.io/v1");
  const json::Node metadata = claim.object("metadata");
  metadata.set("generateName",
               join({part(pod.ref->name()), "-", part(entry["name"].string()), "-"}));
  metadata.set("namespace", pod.ref->ns());
  metadata.set("labels", model.node["spec"]["metadata"]["labels"]);
  metadata.set("annotations", model.node["spec"]["metadata"]["annotations"]);
  metadata.object("annotations").set(api::kPodClaimName, entry["name"].string());
  append_controller_reference(metadata.array("ownerReferences"), *pod.ref);
  claim.set("spec", model.node["spec"]["spec"]);
  return create_call(api::kResourceClaimKind, claim);
}

// True if the Pod's status has changed.
bool plan_template(const Now& now, const Parsed& pod, json::Node entry, api::Plan& plan) {
  const std::string_view name = entry["name"].string();
  for (const Parsed& claim :
       controlled_by(now, api::kResourceClaimKind, pod.ref->ns(), pod.ref->uid())) {
    if (claim.node["metadata"]["annotations"][api::kPodClaimName].string() != name) continue;
    const json::Node statuses = pod.node.object("status").array("resourceClaimStatuses");
    for (const json::Node status : statuses) {
      if (status["name"].string() == name) statuses.remove_child(status);
    }
    const json::Node status = statuses.append_object();
    status.set("name", name);
    status.set("resourceClaimName", claim.ref->name());
    return true;
  }
  const std::string_view wanted = entry["resourceClaimTemplateName"].string();
  if (const api::ObjectRef model =
          now.state.get(api::kResourceClaimTemplate, pod.ref->ns(), wanted)) {
    plan.calls.push_back(claim_from_template(pod, entry, parse(model)));
  } else {
    plan.notes.push_back(
        {pod.ref,
         true,
         "FailedResourceClaimCreation",
         join({"PodResourceClaim ", name, ": resource claim template \"", wanted, "\": not found"}),
         {}});
  }
  return false;
}

// A Pod with spec.nodeName never meets the scheduler, but may share a claim that is allocated.
void reserve_for_bound_pod(const Parsed& pod, const Parsed& claim, api::Plan& plan) {
  if (!claim.node["status"]["allocation"] || claim.ref->deleting() ||
      api::is_claim_reserved_for(claim.node, pod.ref->uid()))
    return;
  const json::Node consumer = claim.node["status"].array("reservedFor").append_object();
  consumer.set("resource", "pods");
  consumer.set("name", pod.ref->name());
  consumer.set("uid", pod.ref->uid());
  plan.calls.push_back(update_call(claim, api::Subresource::kStatus));
}

api::Plan plan_pod_claims(const Now& now, const Parsed& pod) {
  api::Plan plan;
  if (pod.ref->deleting() || api::has_ended(pod.node)) return plan;
  if (const auto excess = api::find_list_excess(pod.node["spec"])) {
    plan.notes.push_back({pod.ref, true, "FailedResourceClaimCreation", excess->message()});
    return plan;
  }
  bool has_new_status = false;
  for (const json::Node entry : pod.node["spec"]["resourceClaims"]) {
    const std::string_view name = api::resource_claim_name(pod.node, entry);
    const api::ObjectRef claim = name.empty()
                                     ? api::ObjectRef()
                                     : now.state.get(api::kResourceClaimKind, pod.ref->ns(), name);
    if (claim && !pod.node["spec"]["nodeName"].string().empty())
      reserve_for_bound_pod(pod, parse(claim), plan);
    if (!claim && entry["resourceClaimTemplateName"])
      has_new_status = plan_template(now, pod, entry, plan) || has_new_status;
  }
  if (has_new_status) write_status_first(plan, pod);
  if (!plan.calls.empty())
    plan.refused = api::Note{pod.ref, true, "FailedResourceClaimCreation", "", {}};
  return plan;
}

// An allocation without the finalizer is not the scheduler's, and stays.
api::Plan plan_claim_release(const Now& now, const Parsed& claim) {
  api::Plan plan;
  const json::Node status = claim.node["status"];
  const json::Node consumers = status["reservedFor"];
  const size_t before = consumers.size();
  for (const json::Node consumer : consumers) {
    const bool is_pod = consumer["resource"].string() == "pods" && !consumer["apiGroup"];
    if (is_pod && !is_active_consumer(now.state, claim.ref->ns(), consumer))
      consumers.remove_child(consumer);
  }
  const bool is_protected = has_finalizer(claim.node, api::kClaimFinalizer);
  const bool frees = consumers.size() == 0 && is_protected && status["allocation"];
  if (frees || consumers.size() != before) {
    if (frees) status.remove("allocation");
    if (consumers.size() == 0) status.remove("reservedFor");
    plan.calls.push_back(update_call(claim, api::Subresource::kStatus));
    return plan;
  }
  if (before > 0) return plan;
  const json::Node owner = controller_of(claim.node);
  if (claim.ref->deleting()) {
    remove_finalizer(claim.node, api::kClaimFinalizer);
    if (is_protected) plan.calls.push_back(update_call(claim));
  } else if (kind_of(owner) == &api::kPod &&
             claim.node["metadata"]["annotations"][api::kPodClaimName]) {
    // The garbage collector deletes the claims of a Pod that is gone, but not of one that has
    // ended.
    const api::ObjectRef pod = now.state.get(api::kPod, claim.ref->ns(), owner["name"].string());
    if (pod && pod->uid() == owner["uid"].string() && is_done_with_claims(parse(pod)))
      plan.calls.push_back(delete_call(*claim.ref));
  }
  return plan;
}

api::Plan plan_default_class(const Now& now) {
  api::Plan plan;
  if (!now.state.lacks(api::kDeviceClass, {}, api::kDeviceDriver)) return plan;
  bool has_devices = false;
  api::for_each(now.state, api::kResourceSlice, {}, [&](const api::ObjectRef& slice) {
    has_devices = has_devices || api::skim(slice->text(), {"spec", "driver"}) == api::kDeviceDriver;
  });
  if (!has_devices) return plan;
  json::Tree tree;
  const json::Node made = tree.make_object();
  made.set("kind", "DeviceClass");
  made.set("apiVersion", "resource.k8s.io/v1");
  made.object("metadata").set("name", api::kDeviceDriver);
  const json::Node selector = made.object("spec").array("selectors").append_object();
  selector.object("cel").set("expression", join({"device.driver == \"", api::kDeviceDriver, "\""}));
  plan.calls.push_back(create_call(api::kDeviceClass, made));
  return plan;
}

Result<api::Plan> plan_resource_claims(const Now& now, const api::Key& key) {
  if (key.kind == &api::kDeviceClass) return plan_default_class(now);
  const api::ObjectRef object = now.state.get(*key.kind, key.ns, key.name);
  if (!object) return api::Plan();
  const Parsed parsed = parse(object);
  return key.kind == &api::kPod ? plan_pod_claims(now, parsed) : plan_claim_release(now, parsed);
}

bool names_resource_claims(const api::Object& pod) {
  return contains(pod.after_metadata(), "\"resourceClaims\"");
}

void wake_pod_and_claims(const News& change, const api::State&, Keys& keys) {
  if (!names_resource_claims(*change.after)) return;
  const std::string ns(change.after->ns());
  keys.insert({&api::kPod, ns, std::string(change.after->name())});
  const Parsed pod = parse(change.after);
  for (const json::Node entry : pod.node["spec"]["resourceClaims"]) {
    const std::string_view name = api::resource_claim_name(pod.node, entry);
    if (!name.empty()) keys.insert({&api::kResourceClaimKind, ns, std::string(name)});
  }
}

void wake_pods_naming(const News& change, const api::State& state, Keys& keys) {
  keys.insert_group(
      state, api::related(api::Relation::kDeviceUser, {change.after->ns(), change.after->name()}));
}

void wake_claim_and_pods(const News& change, const api::State& state, Keys& keys) {
  wake_itself(change, state, keys);
  wake_controller<api::kPod>(change, state, keys);
  const auto is_allocated = [](const api::ObjectRef& claim) {
    return claim && !api::skim_value(claim->text(), {"status", "allocation"}).empty();
  };
  if (is_allocated(change.after) && !is_allocated(change.before) && !change.owner().controls())
    wake_pods_naming(change, state, keys);
}

void wake_default_class(const News& change, const api::State&, Keys& keys) {
  if (!contains(change.after->text(), api::kDeviceDriver)) return;
  keys.insert({&api::kDeviceClass, {}, std::string(api::kDeviceDriver)});
}

constexpr Watch kResourceClaimWatches[] = {{&api::kPod, wake_pod_and_claims},
                                           {&api::kResourceClaimKind, wake_claim_and_pods},
                                           {&api::kResourceClaimTemplate, wake_pods_naming},
                                           {&api::kResourceSlice, wake_default_class},
                                           {&api::kDeviceClass, wake_default_class}};

}  // namespace

const Controller kResourceClaimController{"resource-claim-controller", kResourceClaimWatches,
                                          plan_resource_claims, nullptr};

}  // namespace coracle::controllers
