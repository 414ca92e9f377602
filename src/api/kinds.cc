// SPDX-License-Identifier: GPL-2.0-or-later
// The table of all kinds that are stored. A new kind is one file in kinds/ and one line here.
#include "api/device/kinds.h"

#include <algorithm>
#include <vector>

#include "api/crd/custom_kinds.h"
#include "api/kind.h"
#include "api/kinds/admissionregistration/admission_policy.h"
#include "api/kinds/admissionregistration/webhook_configuration.h"
#include "api/kinds/update/update_plan.h"
#include "base/limits.h"

namespace coracle::api {
namespace {

constexpr const Kind* kKinds[] = {
    &kConfigMap,
    &kEndpoints,
    &kEvent,
    &kLimitRange,
    &kNamespace,
    &kNode,
    &kPersistentVolumeClaim,
    &kPersistentVolume,
    &kPod,
    &kPodTemplate,
    &kReplicationController,
    &kResourceQuota,
    &kSecret,
    &kService,
    &kServiceAccount,
    &kEndpointSlice,
    &kLease,
    &kControllerRevision,
    &kDaemonSet,
    &kDeployment,
    &kReplicaSet,
    &kStatefulSet,
    &kCronJob,
    &kJob,
    &kPodDisruptionBudget,
    &kClusterRoleBinding,
    &kClusterRole,
    &kRoleBinding,
    &kRole,
    &kPriorityClass,
    &kStorageClass,
    &kVolumeAttributesClass,
    &kVolumeAttachment,
    &kCSIDriver,
    &kCSINode,
    &kCSIStorageCapacity,
    &kCustomResourceDefinition,
    &kAPIService,
    &kMutatingAdmissionPolicy,
    &kMutatingAdmissionPolicyBinding,
    &kMutatingWebhookConfiguration,
    &kValidatingWebhookConfiguration,
    &kValidatingAdmissionPolicy,
    &kValidatingAdmissionPolicyBinding,
    &kIngress,
    &kIngressClass,
    &kHorizontalPodAutoscaler,
    &kNetworkPolicy,
    &kIPAddress,
    &kServiceCIDR,
    &kRuntimeClass,
    &kCertificateSigningRequest,
    &kFlowSchema,
    &kPriorityLevelConfiguration,
    &kDeviceClass,
    &kResourceClaimKind,
    &kResourceClaimTemplate,
    &kResourceSlice,
    &kUpdatePlan,
};

constexpr const Kind* kTwins[] = {&kHorizontalPodAutoscalerV1, &kEventsEvent};

}  // namespace

std::span<const Kind* const> twin_kinds() {
  return kTwins;
}

std::span<const Kind* const> all_kinds() {
  const std::vector<CustomKind*>& customs = custom_kinds();
  if (customs.empty()) return kKinds;
  // Grows in place: whoever walks it may meet new kinds on the way.
  static std::vector<const Kind*> all;
  static size_t seen = 0;
  if (all.empty()) {
    all.reserve(std::size(kKinds) + limits::kCustomKindsMax);
    all.assign(std::begin(kKinds), std::end(kKinds));
  }
  for (; seen < customs.size(); ++seen) {
    const Kind* kind = customs[seen];
    const bool known =
        std::ranges::any_of(all, [&](const Kind* each) { return same_resource(*each, *kind); });
    if (!known) all.push_back(kind);
  }
  return all;
}

}  // namespace coracle::api
