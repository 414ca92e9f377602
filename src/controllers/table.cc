// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/rows.h"
#include "controllers/skim.h"

namespace coracle::controllers {

namespace {

constexpr const Controller* kControllers[] = {
    &kDeploymentController,
    &kReplicaSetController,
    &kEndpointSliceController,
    &kEndpointSliceMirroringController,
    &kEndpointsController,
    &kNamespaceController,
    &kServiceAccountController,
    &kRootCaController,
    &kGarbageCollector,
    &kNodeLifecycleController,
    &kClusterRoleAggregationController,
    &kCustomResourceCleanupController,
    &kNodeIpamController,
    &kServiceCidrController,
    &kNodeTtlController,
    &kPodEncryptionController,
    &kTaintEvictionController,
    &kPodGarbageCollector,
    &kReplicationControllerController,
    &kDaemonSetController,
    &kStatefulSetController,
    &kJobController,
    &kCronJobController,
    &kTtlAfterFinishedController,
    &kDisruptionController,
    &kResourceQuotaController,
    &kTokenCleaner,
    &kAutoscalerController,
    &kVolumeBindingController,
    &kLocalPathController,
    &kVolumeTransferController,
    &kVolumeProtectionController,
    &kEphemeralVolumeController,
    &kAttachDetachController,
    &kReplicatedProvisioner,
    &kReplicatedVolumeController,
    &kPodFailoverController,
    &kResourceClaimController,
    &kCertificateController,
    &kLoadBalancerController,
    &kLoadBalancerPoolController,
    &kLoadBalancerHolderController,
    &kUpdateController,
};

}  // namespace

std::span<const Controller* const> all_controllers() {
  return kControllers;
}

void wake_itself(const News& change, const api::State&, Keys& keys) {
  keys.insert(
      {&change.after->kind(), std::string(change.after->ns()), std::string(change.after->name())});
}

void wake_controller_of(const api::Kind& owners, const News& change, Keys& keys) {
  for (const News::Owner& owner : {change.owner_before(), change.owner()}) {
    if (owner.kind == owners.name && owner.api_version == api::group_version(owners))
      keys.insert({&owners, std::string(change.after->ns()), std::string(owner.name)});
  }
}

void wake_adopters_of(const api::Kind& owners,
                      const News& change,
                      const api::State& state,
                      Keys& keys) {
  const api::Object& object = *change.after;
  if (change.type == api::ChangeType::kDeleted || object.deleting() || change.owner().controls())
    return;
  if (change.before && has_same_owners(*change.before, object) &&
      has_same_labels(*change.before, object))
    return;  // who wants it has been asked
  json::Tree tree;
  json::Node orphan;
  api::for_each(state, owners, object.ns(), [&](const api::ObjectRef& owner) {
    if (!orphan) orphan = parse_head(object, tree);
    json::Tree owner_tree;
    const json::Node node = owner->parse(owner_tree);
    if (api::LabelSelector::from_object(node["spec"]["selector"])
            .matches(orphan["metadata"]["labels"])) {
      keys.insert({&owners, std::string(owner->ns()), std::string(owner->name())});
    }
  });
}

}  // namespace coracle::controllers
