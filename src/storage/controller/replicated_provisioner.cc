// SPDX-License-Identifier: GPL-2.0-or-later
// Makes the PersistentVolumes of replicated claims. All claims share one key, and a plan makes at
// most one volume, so that no two get the same index.
#include "api/pod/claims.h"
#include "api/quantity.h"
#include "api/skim.h"
#include "base/search.h"
#include "controllers/owners.h"
#include "controllers/pods.h"
#include "storage/controller/provisioning.h"
#include "storage/controller/replica_placement.h"
#include "storage/controller/rows.h"

namespace coracle::controllers {
namespace {

// Null unless the claim waits for a replicated volume.
api::ObjectRef replicated_class_of(const api::State& state, const api::Object& claim) {
  if (claim.deleting() || !api::skim(claim.text(), {"spec", "volumeName"}).empty()) return {};
  json::Tree tree;
  const std::string_view name = api::storage_class_of(claim.parse(tree));
  api::ObjectRef made_by =
      name.empty() ? api::ObjectRef() : state.get(api::kStorageClass, {}, name);
  const bool is_ours =
      made_by && api::skim(made_by->text(), {"provisioner"}) == api::kReplicatedDriver;
  return is_ours ? made_by : api::ObjectRef();
}

api::Call create_replicated_volume(const Parsed& claim,
                                   json::Node made_by,
                                   const api::ReplicationRecord& record) {
  json::Tree tree;
  const json::Node volume =
      new_volume(tree, claim, made_by, api::kReplicatedDriver, kReplicasFinalizer);
  volume["metadata"]["annotations"].set(api::kReplication, api::replication_text(record));
  volume["spec"]["capacity"].set("storage", api::bytes_quantity(record.file_system_bytes));
  const json::Node csi = volume["spec"].object("csi");
  csi.set("driver", api::kReplicatedDriver);
  csi.set("volumeHandle", volume["metadata"]["name"]);
  csi.set("fsType", "ext4");
  return create_call(api::kPersistentVolume, volume);
}

// It also fails for a claim that has no Pod yet, so that the reason shows early.
Result<> provision_replicated(const Now& now,
                              const Parsed& claim,
                              json::Node made_by,
                              api::Plan& plan) {
  if (made_by["parameters"].size() > 0 || made_by["mountOptions"].size() > 0)
    return fail(Code::kBadRequest, "parameters and mountOptions are not supported");
  if (const std::string_view why = unsupported_in_claim(claim.node); !why.empty())
    return fail(Code::kBadRequest, std::string(why));
  api::ReplicationRecord record;
  record.file_system_bytes =
      api::replicated_bytes(claim.node["spec"]["resources"]["requests"]["storage"].string());
  ReplicaPlacement placement(now, api::storage_class_of(claim.node), record.file_system_bytes);
  const std::optional<int64_t> index = placement.capacity().free_index();
  if (!index)
    return fail(Code::kTooLarge, "the cluster has reached the limit of 200 replicated volumes");
  record.index = *index;
  const json::Node annotations = claim.node["metadata"]["annotations"];
  std::string first(annotations[api::kSelectedNode].string());
  if (first.empty()) {
    first = TRY(placement.choose({}));
  } else if (const api::ObjectRef node = now.state.get(api::kNode, {}, first);
             node && placement.capacity().obstacle(*node, record.file_system_bytes).empty()) {
    TRY(placement.check(*node));
  } else {  // The scheduler chooses again.
    annotations.remove(api::kSelectedNode);
    plan.calls.push_back(update_call(claim));
    return {};
  }
  TRY(placement.choose(first));
  if (annotations[kStorageProvisioner].string() != api::kReplicatedDriver ||
      (api::waits_for_consumer(now.state, claim.node) && !annotations[api::kSelectedNode]))
    return {};
  placement.consider_pod_of(*claim.ref);
  if (!annotations[api::kSelectedNode]) first = TRY(placement.choose({}));
  std::string second = TRY(placement.choose(first));
  const auto id = static_cast<int64_t>(now.state.version());
  record.replicas = {{{std::move(first), id, true}, {std::move(second), id}}};
  add_provisioning(claim, create_replicated_volume(claim, made_by, record), plan);
  return {};
}

void try_replicated_claim(const Now& now, const api::Key& key, api::Plan& plan) {
  constexpr size_t kFailuresMax = 64;  // in one plan
  const api::ObjectRef object = now.state.get(*key.kind, key.ns, key.name);
  const api::ObjectRef made_by =
      object ? replicated_class_of(now.state, *object) : api::ObjectRef();
  if (!made_by || now.state.get(api::kPersistentVolume, {}, provisioned_volume_name(*object)))
    return;
  const Parsed claim = parse(object);
  const Result<> made = provision_replicated(now, claim, parse(made_by).node, plan);
  if (!made && plan.notes.size() < kFailuresMax)
    fail_provisioning(claim, made.error().message, plan);
}

// Many claims take several plans. Such a pass may miss a change behind it, so another one follows.
void plan_claims_of_class(const Now& now, std::string_view name, api::Plan& plan) {
  constexpr size_t kClaimsPerPlan = 1024;
  std::optional<api::Key> unsaved;
  std::optional<api::Key>& last =
      now.memories != nullptr
          ? now.memories->of({&api::kStorageClass, {}, std::string(name)}).last_key
          : unsaved;
  const std::optional<api::Key> after = std::exchange(last, std::nullopt);
  size_t seen = 0;
  api::for_each_related_key(now.state, api::related(api::Relation::kUnboundClaim, {name}),
                            after ? &*after : nullptr, [&](const api::Key& key) {
                              try_replicated_claim(now, key, plan);
                              if (!plan.calls.empty())
                                last = after;
                              else if (++seen == kClaimsPerPlan)
                                last = key;
                              return plan.calls.empty() && !last;
                            });
  if (last || after) look_again(plan, last ? milliseconds(200) : seconds(30));
}

// It provisions one claim, since the next one's place depends on it.
Result<api::Plan> plan_replicated_claims(const Now& now, const api::Key&) {
  api::Plan plan;
  api::for_each(now.state, api::kStorageClass, {}, [&](const api::ObjectRef& each) {
    if (plan.calls.empty() && api::skim(each->text(), {"provisioner"}) == api::kReplicatedDriver)
      plan_claims_of_class(now, each->name(), plan);
  });
  return plan;
}

void wake_provisioner(const News& change, const api::State& state, Keys& keys) {
  const api::Object& object = *change.after;
  const api::Kind* kind = &object.kind();
  if (kind == &api::kPersistentVolumeClaim ? static_cast<bool>(replicated_class_of(state, object))
      : kind == &api::kNode                ? concerns_replicas(change)
                                           : change.type != api::ChangeType::kModified &&
                                  contains(object.text(), api::kReplicatedDriver))
    keys.insert({&api::kPersistentVolumeClaim, {}, {}});
}

constexpr Watch kProvisionerWatches[] = {{&api::kPersistentVolumeClaim, wake_provisioner},
                                         {&api::kPersistentVolume, wake_provisioner},
                                         {&api::kStorageClass, wake_provisioner},
                                         {&api::kNode, wake_provisioner}};

}  // namespace

const Controller kReplicatedProvisioner{api::kReplicatedDriver, kProvisionerWatches,
                                        plan_replicated_claims, nullptr};

}  // namespace coracle::controllers
