// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/schema/zero_values.h"

#include "api/kinds/pod/volume_plugins.h"
#include "api/pod/pull_policy.h"
#include "base/bytes.h"

namespace coracle::api {

namespace {

// Fields of type *string in k8s.io/api v0.36. "" is no value of any pointer to an enumeration, but
// for the type of a hostPath.
constexpr std::string_view kStringPointers =
    "IngressClassParametersReference.apiGroup TypedLocalObjectReference.apiGroup "
    "TypedObjectReference.apiGroup EndpointPort.appProtocol ServicePort.appProtocol "
    "PodFailurePolicyOnExitCodesRequirement.containerName "
    "PersistentVolumeClaimStatus.currentVolumeAttributesClassName "
    "CustomResourceDefinitionVersion.deprecationWarning "
    "GlusterfsPersistentVolumeSource.endpointsNamespace IngressPortStatus.error PortStatus.error "
    "JobStatus.failedIndexes AzureDiskVolumeSource.fsType CSIVolumeSource.fsType "
    "LocalVolumeSource.fsType WindowsSecurityContextOptions.gmsaCredentialSpec "
    "WindowsSecurityContextOptions.gmsaCredentialSpecName LeaseSpec.holderIdentity "
    "Endpoint.hostname PodSpec.hostnameOverride IngressSpec.ingressClassName "
    "ISCSIPersistentVolumeSource.initiatorName ISCSIVolumeSource.initiatorName "
    "CustomResourceSubresourceScale.labelSelectorPath ServiceSpec.loadBalancerClass "
    "AppArmorProfile.localhostProfile SeccompProfile.localhostProfile JobSpec.managedBy "
    "ResourceHealth.message ClusterTrustBundleProjection.name discovery.v1.EndpointPort.name "
    "IngressClassParametersReference.namespace TypedObjectReference.namespace Endpoint.nodeName "
    "EndpointAddress.nodeName ServiceReference.path VolumeAttachmentSource.persistentVolumeName "
    "PodSchedulingGroup.podGroupName LeaseSpec.preferredHolder PodResourceClaim.resourceClaimName "
    "PodResourceClaimStatus.resourceClaimName PodResourceClaim.resourceClaimTemplateName "
    "WindowsSecurityContextOptions.runAsUserName PodSpec.runtimeClassName "
    "IngressClassParametersReference.scope AzureFilePersistentVolumeSource.secretNamespace "
    "GRPCAction.service ClusterTrustBundleProjection.signerName "
    "PersistentVolumeClaimSpec.storageClassName SuccessPolicyRule.succeededIndexes "
    "CronJobSpec.timeZone ServiceSpec.trafficDistribution HostPathVolumeSource.type "
    "WebhookClientConfig.url PodDNSConfigOption.value "
    "PersistentVolumeClaimSpec.volumeAttributesClassName "
    "PersistentVolumeSpec.volumeAttributesClassName Endpoint.zone "
    "DeviceAttribute.string DeviceAttribute.version ";

// Pointers to enumerations and to int-or-strings: "" is not their absence, and not a valid value.
constexpr std::string_view kChoicePointers =
    "AzureDiskVolumeSource.cachingMode AzureDiskVolumeSource.kind CSIDriverSpec.fsGroupPolicy "
    "Container.restartPolicy EphemeralContainer.restartPolicy discovery.v1.EndpointPort.protocol "
    "HPAScalingRules.selectPolicy IngressClassParametersReference.scope JobSpec.completionMode "
    "JobSpec.podReplacementPolicy LoadBalancerIngress.ipMode MatchResources.matchPolicy "
    "MutatingAdmissionPolicySpec.failurePolicy MutatingWebhook.failurePolicy "
    "MutatingWebhook.matchPolicy MutatingWebhook.reinvocationPolicy NamedRuleWithOperations.scope "
    "NetworkPolicyPort.port NetworkPolicyPort.protocol PersistentVolumeClaimSpec.volumeMode "
    "PersistentVolumeSpec.volumeMode PodDisruptionBudgetSpec.maxUnavailable "
    "PodDisruptionBudgetSpec.minAvailable PodDisruptionBudgetSpec.unhealthyPodEvictionPolicy "
    "PodSecurityContext.fsGroupChangePolicy PodSecurityContext.seLinuxChangePolicy "
    "PodSecurityContext.supplementalGroupsPolicy PodSpec.preemptionPolicy "
    "PriorityClass.preemptionPolicy RollingUpdateDaemonSet.maxSurge "
    "RollingUpdateDaemonSet.maxUnavailable RollingUpdateDeployment.maxSurge "
    "RollingUpdateDeployment.maxUnavailable RollingUpdateStatefulSetStrategy.maxUnavailable "
    "RuleWithOperations.scope SecurityContext.procMount ServiceSpec.internalTrafficPolicy "
    "ServiceSpec.ipFamilyPolicy StorageClass.volumeBindingMode "
    "TopologySpreadConstraint.nodeAffinityPolicy TopologySpreadConstraint.nodeTaintsPolicy "
    "ValidatingAdmissionPolicySpec.failurePolicy ValidatingWebhook.failurePolicy "
    "ValidatingWebhook.matchPolicy Validation.reason VolumeMount.mountPropagation "
    "VolumeMount.recursiveReadOnly ";

// Beside metadata, spec and status. Required ones that cannot be empty are left out.
constexpr std::string_view kStructsByValue =
    "CustomResourceDefinitionStatus.acceptedNames HTTPIngressPath.backend "
    "MutatingWebhook.clientConfig ValidatingWebhook.clientConfig Endpoint.conditions "
    "NodeStatus.daemonEndpoints CronJobSpec.jobTemplate NodeDaemonEndpoints.kubeletEndpoint "
    "ContainerStatus.lastState LimitedPriorityLevelConfiguration.limitResponse "
    "IngressStatus.loadBalancer ServiceStatus.loadBalancer CustomResourceDefinitionSpec.names "
    "NodeStatus.nodeInfo NetworkPolicySpec.podSelector IngressServiceBackend.port "
    "FlowSchemaSpec.priorityLevelConfiguration Container.resources EphemeralContainer.resources "
    "PersistentVolumeClaimSpec.resources HorizontalPodAutoscalerSpec.scaleTargetRef "
    "VolumeAttachmentSpec.source ContainerStatus.state DeploymentSpec.strategy "
    "DaemonSetSpec.template DeploymentSpec.template JobSpec.template PodTemplate.template "
    "ReplicaSetSpec.template StatefulSetSpec.template DaemonSetSpec.updateStrategy "
    "StatefulSetSpec.updateStrategy ";

// `table` has "Type.field " for each.
bool is_field_in(std::string_view table, const Message& message, std::string_view name) {
  const std::string_view definition = message.definition;
  for (size_t at = table.find(name); at != std::string_view::npos; at = table.find(name, at + 1)) {
    if (at == 0 || table[at - 1] != '.' || table[at + name.size()] != ' ') continue;
    const size_t begin = table.rfind(' ', at) + 1;
    const std::string_view type = table.substr(begin, at - 1 - begin);
    if (definition.size() > type.size() && definition.ends_with(type) &&
        definition[definition.size() - type.size() - 1] == '.')
      return true;
  }
  return false;
}

bool is_empty_text(json::Node value) {
  return value.is_string() && value.string().empty();
}

bool is_empty_struct(json::Node value) {
  return value.is_object() && !value.first();
}

// Whether the value says no more than its absence would.
bool is_redundant(const Message& message, const Field* field, json::Node value) {
  if (field == nullptr || field->shape != Shape::kOne) return false;
  if (field->type == Type::kObject) return is_struct_by_value(message, *field);
  return is_empty_text(value) && !keeps_empty_string(message, *field);
}

// Not among the ordinary defaults: a volume that an earlier release stored has none, and adding it
// would roll the workload or make the Pod unwritable.
void default_image_volume(json::Node volume, json::Node old) {
  if (!volume["pullPolicy"].string().empty()) return;
  if (!old["pullPolicy"] && json::equal(volume["reference"], old["reference"]) && old) return;
  volume.set("pullPolicy", default_pull_policy(volume["reference"].string()));
}

void settle_items(const Field& field, json::Node items, json::Node old) {
  json::Node before = old.first();  // a list whose items have moved has changed anyway
  for (const json::Node item : items) {
    settle_zero_values(*field.message, item, field.shape == Shape::kMap ? json::Node() : before);
    before = before.next();
  }
}

}  // namespace

bool keeps_empty_string(const Message& message, const Field& field) {
  return field.type == Type::kString && is_field_in(kStringPointers, message, field.name);
}

bool refuses_empty_string(const Message& message, const Field& field) {
  return is_field_in(kChoicePointers, message, field.name);
}

bool is_struct_by_value(const Message& message, const Field& field) {
  if (field.type != Type::kObject || field.shape != Shape::kOne) return false;
  return field.name == "metadata" || field.name == "spec" || field.name == "status" ||
         is_field_in(kStructsByValue, message, field.name);
}

void settle_zero_values(const Message& message, json::Node object, json::Node old) {
  if (&message == &kImageVolumeSource) default_image_volume(object, old);
  for (const json::Node value : object) {
    const bool nests = value.is_object() || value.is_array();
    if (!nests && !is_empty_text(value)) continue;
    const Field* field = message.find(value.key());
    if (field == nullptr || (nests && field->type != Type::kObject)) continue;
    const json::Node before = old[value.key()];
    if (nests && field->shape != Shape::kOne) {
      settle_items(*field, value, before);
    } else if (nests) {
      settle_zero_values(*field->message, value, before);
      if (old && !before && is_empty_struct(value) && is_redundant(message, field, value))
        object.remove_child(value);
    } else if (!is_empty_text(before) && is_redundant(message, field, value)) {
      // Go writes a required string also when it is empty, and other clients count on that.
      const bool written = (field->is_required || field->is_listed) && (before || !old);
      if (!written) object.remove_child(value);
    }
  }
  for (const json::Node before : old) {
    if ((!is_empty_text(before) && !is_empty_struct(before)) || object[before.key()]) continue;
    if (is_redundant(message, message.find(before.key()), before)) object.set(before.key(), before);
  }
}

}  // namespace coracle::api
