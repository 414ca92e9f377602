// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/runner/table.h"

#include "controllers/rows.h"
#include "network/controller/rows.h"
#include "storage/controller/rows.h"
#include "update/controller/rows.h"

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

}  // namespace coracle::controllers
