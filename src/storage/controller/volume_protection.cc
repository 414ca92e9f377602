// SPDX-License-Identifier: GPL-2.0-or-later
// Claims that pods use and volumes that are bound stay until they no longer are (upstream
// pkg/controller/volume/pvcprotection, pvprotection).
#include <algorithm>

#include "api/pod/claims.h"
#include "base/search.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "storage/controller/rows.h"
#include "storage/controller/volumes.h"

namespace coracle::controllers {

namespace {

constexpr std::string_view kClaimTemplate = "\"volumeClaimTemplate\"";
// Of a pod that has nothing left to run; finalizers may keep it.
constexpr std::string_view kShutDown = "\"deletionGracePeriodSeconds\":0";

// The kubelet starts no Pod that uses a claim being deleted, so only one with a node counts.
bool may_be_used(const Now& now, const Parsed& claim, api::Plan& plan) {
  const std::string_view name = claim.ref->name();
  bool is_used = false;
  const bool is_complete = api::for_each_related(
      now.state, api::related(api::Relation::kClaimUser, {claim.ref->ns(), name}),
      [&](const api::ObjectRef& pod) {
        // One that is shut down may itself wait for the claims that it owns.
        const bool waits =
            contains(pod->text(), kShutDown) && is_controlled_by(claim.node, pod->uid());
        is_used = !waits && std::ranges::count(api::claims_of(parse(pod).node), name) > 0;
        return !is_used;
      });
  if (!is_complete) plan.again_after = kRetryUnreadable;
  return is_used || !is_complete;
}

Result<api::Plan> plan_protection(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef found = now.state.get(*key.kind, key.ns, key.name);
  if (!found) return plan;
  const Parsed object = parse(found);
  const bool is_claim = key.kind == &api::kPersistentVolumeClaim;
  if (!is_claim && key.kind != &api::kPersistentVolume) return plan;
  const std::string_view finalizer = is_claim ? kClaimProtection : kVolumeProtection;
  const bool has = has_finalizer(object.node, finalizer);
  if (has != found->deleting()) return plan;
  if (!has) {
    object.node["metadata"].array("finalizers").append(finalizer);
  } else {
    const bool used = is_claim ? may_be_used(now, object, plan)
                               : object.node["status"]["phase"].string() == "Bound";
    if (used) return plan;
    remove_finalizer(object.node, finalizer);
  }
  plan.calls.push_back(update_call(object));
  return plan;
}

void wake_claims(const News& change, const api::State&, Keys& keys) {
  const std::string_view text = change.after->after_metadata();
  // Claims are let go of when a pod ends, not when it changes.
  if (change.type == api::ChangeType::kModified && !contains(change.after->text(), kShutDown))
    return;
  if (!contains(text, "\"persistentVolumeClaim\"") && !contains(text, kClaimTemplate)) return;
  json::Tree tree;
  for (std::string& claim : api::claims_of(change.after->parse(tree)))
    keys.insert({&api::kPersistentVolumeClaim, std::string(change.after->ns()), std::move(claim)});
}

constexpr Watch kWatches[] = {{&api::kPersistentVolumeClaim, wake_itself},
                              {&api::kPersistentVolume, wake_itself},
                              {&api::kPod, wake_claims}};

}  // namespace

const Controller kVolumeProtectionController{"persistentvolumeclaim-protection-controller",
                                             kWatches, plan_protection, nullptr};

}  // namespace coracle::controllers
