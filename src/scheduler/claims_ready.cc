// SPDX-License-Identifier: GPL-2.0-or-later
// Pods that have a node while their ResourceClaims are allocated and reserved for them (upstream
// DynamicResources' PreBind), one write at a time. Their volumes come next, and then the binding.
#include <algorithm>
#include <utility>

#include "api/device/claims.h"
#include "api/device/kinds.h"
#include "base/bytes.h"
#include "scheduler/pod_devices.h"
#include "scheduler/scheduler.h"

namespace coracle::scheduler {
namespace {

bool has_claim_finalizer(json::Node claim) {
  for (const json::Node finalizer : claim["metadata"]["finalizers"]) {
    if (finalizer.string() == api::kClaimFinalizer) return true;
  }
  return false;
}

api::Call claim_patch(const api::Object& claim, api::Subresource subresource, json::Node patch) {
  api::Call call;
  call.verb = api::CallVerb::kStrategicMergePatch;
  call.key = {&api::kResourceClaimKind, std::string(claim.ns()), std::string(claim.name())};
  call.subresource = subresource;
  call.body = json::write(patch);
  call.expected_uid = claim.uid();
  return call;
}

}  // namespace

Scheduler::Reserving Scheduler::allocate_claims(const Attempt& attempt, const BoardNode& node) {
  Reserving pod{attempt.name, attempt.what.clone(), node.offer.name, {}, {}};
  PodDevices(board_, attempt.shape).allocate(node.offer, pod.allocations);
  for (const auto& [claim, text] : pod.allocations) {
    json::Tree tree;
    board_.devices().assume({&api::kResourceClaimKind, attempt.name.ns, claim}, *tree.parse(text));
  }
  return pod;
}

// The next write that a claim needs; nothing if it is reserved for the Pod.
Result<std::optional<api::Call>> Scheduler::claim_call(Reserving& pod, const std::string& name) {
  const api::ObjectRef object = client_.state().get(api::kResourceClaimKind, pod.name.ns, name);
  const auto planned = pod.allocations.find(name);
  json::Tree tree;
  const json::Node claim = object ? object->parse(tree) : json::Node();
  const json::Node stored = claim["status"]["allocation"];
  json::Tree planned_tree;
  const json::Node wanted =
      planned == pod.allocations.end() ? stored : *planned_tree.parse(planned->second);
  if (!object || !wanted || (stored && !json::equal(stored, wanted)))
    return coracle::fail(Code::kConflict, join({"resourceclaim \"", name, "\" has changed"}));
  if (api::is_claim_reserved_for(claim, pod.what.uid)) return std::optional<api::Call>();
  json::Tree patch_tree;
  const json::Node patch = patch_tree.make_object();
  const bool protects = !stored && !has_claim_finalizer(claim);
  if (protects) {
    patch.object("metadata").array("finalizers").append(api::kClaimFinalizer);
  } else {
    if (!stored) patch.object("status").set("allocation", wanted);
    const json::Node consumer = patch.object("status").array("reservedFor").append_object();
    consumer.set("resource", "pods");
    consumer.set("name", pod.name.name);
    consumer.set("uid", pod.what.uid);
  }
  if (!pod.written.insert(join({name, protects ? "/finalizer" : "/status"})).second)
    return coracle::fail(Code::kUnavailable, join({"a write to \"", name, "\" had no effect"}));
  api::Call call =
      claim_patch(*object, protects ? api::Subresource::kNone : api::Subresource::kStatus, patch);
  // Pods that share an allocated claim add themselves without conflicts.
  if (!stored) call.expected_version = object->version();
  return std::optional<api::Call>(std::move(call));
}

void Scheduler::reserve_next(Reserving pod) {
  const Placed* placed = board_.placed(pod.name);
  const api::ObjectRef object = client_.state().get(api::kPod, pod.name.ns, pod.name.name);
  const BoardNode* node = board_.node(pod.node);
  if (placed == nullptr || !object || object->uid() != pod.what.uid || node == nullptr)
    return end_reserving(pod, coracle::fail(Code::kConflict, "the Pod or its node is gone"));
  const Shape& shape = *pod.what.shape;
  for (const std::string& name : shape.resource_claims) {
    Result<std::optional<api::Call>> call = claim_call(pod, name);
    if (!call) return end_reserving(pod, std::move(call.error()));
    if (!*call) continue;
    const uint64_t token = submit(std::move(**call));
    reserving_.emplace(token, std::move(pod));
    return;
  }
  if (!shape.needs.claims.empty()) {
    const PodVolumes volumes(board_, shape);
    if (!volumes.problem().empty() || volumes.unbindable(node->offer) != nullptr)
      return end_reserving(pod, coracle::fail(Code::kConflict, "the Pod's volumes have changed"));
  }
  end_reserving(pod, {});
  if (shape.needs.claims.empty() || prepare_volumes({pod.name, pod.what}, *node))
    bind(pod.name, pod.what.uid, pod.node);
}

void Scheduler::end_reserving(const Reserving& pod, Result<> outcome) {
  for (const auto& [claim, text] : pod.allocations)
    board_.devices().forget_assumed({&api::kResourceClaimKind, pod.name.ns, claim});
  if (outcome) return;
  help(kDevices);
  report_refused({pod.name, pod.what.uid, pod.node},
                 std::move(outcome.error()).with("running PreBind plugin \"DynamicResources\""));
}

bool Scheduler::on_claim_answer(uint64_t token, const Result<api::ObjectRef>& answer) {
  auto found = reserving_.extract(token);
  if (!found) return false;
  if (answer) {
    reserve_next(std::move(found.mapped()));
  } else {
    end_reserving(found.mapped(), answer.error());
  }
  return true;
}

// A Pod that fits nowhere gives up the claims that are allocated for it alone, as after a binding
// that failed: they tie it to one node, and keep the devices from others.
void Scheduler::release_claims(const Attempt& attempt) {
  for (const std::string& name : attempt.shape.resource_claims) {
    if (name.empty()) continue;
    const api::ObjectRef object =
        client_.state().get(api::kResourceClaimKind, attempt.name.ns, name);
    json::Tree tree;
    const json::Node claim = object ? object->parse(tree) : json::Node();
    if (!has_claim_finalizer(claim) || claim["status"]["reservedFor"].size() != 1 ||
        !api::is_claim_reserved_for(claim, attempt.what.uid))
      continue;
    json::Tree patch_tree;
    const json::Node patch = patch_tree.make_object();
    patch.object("status").set_null("allocation");
    patch.object("status").set_null("reservedFor");
    api::Call call = claim_patch(*object, api::Subresource::kStatus, patch);
    call.expected_version = object->version();
    submit(std::move(call));
  }
}

}  // namespace coracle::scheduler
