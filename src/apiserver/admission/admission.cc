// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/admission.h"

#include <span>

#include "api/cron.h"
#include "api/guards.h"
#include "api/kinds/cells.h"
#include "api/kinds/update/update_plan.h"
#include "api/pod/host_ports.h"
#include "api/pod/image_policy.h"
#include "api/pod/list_limits.h"
#include "apiserver/admission/admission_policies.h"
#include "apiserver/admission/certificate_requests.h"
#include "apiserver/admission/consulted_objects.h"
#include "apiserver/admission/limit_ranger.h"
#include "apiserver/admission/memory_shortage.h"
#include "apiserver/admission/network_warnings.h"
#include "apiserver/admission/node_encryption.h"
#include "apiserver/admission/node_restriction.h"
#include "apiserver/admission/pod_admission.h"
#include "apiserver/admission/pod_ranges.h"
#include "apiserver/admission/pod_security.h"
#include "apiserver/admission/quotas.h"
#include "apiserver/admission/rbac_admission.h"
#include "apiserver/admission/record_protection.h"
#include "apiserver/admission/static_address_admission.h"
#include "apiserver/admission/update_annotations.h"
#include "apiserver/admission/webhooks.h"
#include "apiserver/extension/custom_resources.h"
#include "apiserver/resources/network_claims.h"
#include "apiserver/server.h"
#include "base/bytes.h"
#include "manifests/api/manifest_file.h"
#include "network/api/listeners.h"
#include "port/disk.h"

namespace coracle::apiserver {
namespace {

using Admit = Result<> (*)(Parts& parts, Request& request);

struct AdmissionRule {
  std::string_view name;
  const api::Kind* kind;  // null: all
  bool create;
  bool update;
  Admit admit;
};

constexpr std::string_view kImmortal[] = {"default", "kube-system", "kube-public"};

// plugin/pkg/admission/namespace/lifecycle
Result<> namespace_lifecycle(Parts& parts, Request& request) {
  if (!request.kind->namespaced) return {};
  const api::ObjectRef ns = TRY(api::find_guard(parts.store, api::kNamespace, {}, request.ns));
  if (!ns) {
    request.about = About{"", "namespaces", request.ns};
    return not_found("namespaces", request.ns);
  }
  if (!request.creating() || !ns->deleting()) return {};
  Error error = forbidden(request, join({"unable to create new content in namespace ", request.ns,
                                         " because it is being terminated"}));
  error.causes.push_back({"NamespaceTerminating",
                          join({"namespace ", request.ns, " is being terminated"}),
                          "metadata.namespace"});
  return error;
}

// plugin/pkg/admission/storage/storageobjectinuseprotection: from the very start, so that nothing
// that is in use can slip away.
Result<> protect_storage(Parts&, Request& request) {
  const bool is_claim = request.kind == &api::kPersistentVolumeClaim;
  const std::string_view name =
      is_claim ? "kubernetes.io/pvc-protection" : "kubernetes.io/pv-protection";
  const json::Node finalizers = request.object.object("metadata").array("finalizers");
  for (const json::Node each : finalizers) {
    if (each.string() == name) return {};
  }
  finalizers.append(name);
  return {};
}

// plugin/pkg/admission/network/defaultingressclass: of several defaults the newest, then by name.
Result<> admit_ingress_class(Parts& parts, Request& request) {
  const json::Node ingress = request.object;
  if (ingress["spec"]["ingressClassName"] ||
      ingress["metadata"]["annotations"]["kubernetes.io/ingress.class"])
    return {};
  std::string newest;
  constexpr std::string_view kMark = "ingressclass.kubernetes.io/is-default-class";
  return for_each_consulted(parts, request, api::kIngressClass, kMark, [&](json::Node each) {
    const json::Node metadata = each["metadata"];
    const std::string_view created = metadata["creationTimestamp"].string();
    if (metadata["annotations"][kMark].string() != "true" || created <= newest) return;
    newest = created;
    ingress.object("spec").set("ingressClassName", metadata["name"].string());
  });
}

// apis/core/validation ValidatePodCreate
Result<> refuse_ephemeral(Parts&, Request& request) {
  if (request.object["spec"]["ephemeralContainers"].size() == 0) return {};
  api::Errors errors;
  errors.forbidden("spec.ephemeralContainers", "cannot be set on create");
  return errors.to_error("Pod", request.name);
}

// The ports of servers are free on an agent, so each node's proxy guards those. A Pod in the host's
// network takes no port from a listener.
Result<> refuse_reserved_host_ports(Parts& parts, Request& request) {
  const json::Node spec = request.object["spec"];
  if (spec["hostNetwork"].boolean()) return {};
  api::ListenerPorts listeners = parts.options.listeners;
  listeners.is_server = false;
  for (const api::HostPort& port : api::host_ports(spec)) {
    const std::string reserved =
        api::reserved_port(listeners, parts.store, port.protocol, port.port);
    if (!reserved.empty()) return forbidden(request, "a hostPort cannot be " + reserved);
  }
  return {};
}

// apis/batch/validation validateTimeZone. UTC needs no file.
Result<> check_time_zone(Parts& parts, Request& request) {
  const std::string_view path =
      request.kind == &api::kCronJob ? "spec.timeZone" : "spec.window.timeZone";
  const json::Node zone = json::at_path(request.object, path);
  const std::string_view name = zone.string();
  const bool well_formed = !name.empty() && name.find('.') == std::string_view::npos;
  if (parts.disk == nullptr || !well_formed || json::equal(zone, json::at_path(request.old, path)))
    return {};
  const auto has = [&parts](std::string_view each) {
    const Result<std::string> file = parts.disk->read_file(join({kZoneFolder, each}));
    return file && file->starts_with("TZif");
  };
  if (name == "UTC" || name == "Etc/UTC" || has(name)) return {};
  const std::string_view hint =
      has("UTC") ? ""
                 : ": the server has no time zone database in /usr/share/zoneinfo; install tzdata";
  api::Errors errors;
  errors.invalid(path, zone, join({"unknown time zone ", name, hint}));
  return errors.to_error(api::group_kind(*request.kind), request.name);
}

// Deleting its Node does not end the membership of a server: one that runs registers it again.
void warn_about_member(Parts& parts, Request& request) {
  const std::vector<store::Member>& members = parts.store.membership().members();
  for (const store::Member& member : members) {
    if (member.name != request.name || members.size() == 1) continue;
    request.warnings.push_back(
        join({"server ", member.name, " is still a member of the cluster and still votes; ",
              "to retire it, run `coracle member remove ", member.name, "` on a server"}));
  }
}

// Later rules add tokens and default resources to each container, so the lists are checked first.
Result<> admit_list_sizes(Parts&, Request& request) {
  return api::check_list_limits(request.object);
}

constexpr AdmissionRule kRules[] = {
    {"PodListLimits", &api::kPod, true, false, admit_list_sizes},
    {"NamespaceLifecycle", nullptr, true, true, namespace_lifecycle},
    {"EphemeralContainers", &api::kPod, true, false, refuse_ephemeral},
    {"LimitRanger", &api::kPod, true, true, admit_limits},
    {"LimitRanger", &api::kPersistentVolumeClaim, true, true, admit_claim_limits},
    {"PersistentVolumeClaimResize", &api::kPersistentVolumeClaim, false, true, admit_claim_growth},
    {"DefaultStorageClass", &api::kPersistentVolumeClaim, true, false, admit_storage_class},
    {"StorageObjectInUseProtection", &api::kPersistentVolumeClaim, true, false, protect_storage},
    {"StorageObjectInUseProtection", &api::kPersistentVolume, true, false, protect_storage},
    {"ServiceAccount", &api::kPod, true, false, admit_service_account},
    {"DefaultTolerationSeconds", &api::kPod, true, true, admit_tolerations},
    {"Priority", &api::kPod, true, true, admit_priority},
    {"RuntimeClass", &api::kPod, true, true, admit_runtime_class},
    {"PodTopologyLabels", &api::kPod, true, false, admit_topology},
    {"DefaultIngressClass", &api::kIngress, true, false, admit_ingress_class},
    {"NodeRestriction", nullptr, true, true, admit_node_write},
    {"NodeEncryption", &api::kNode, true, true, admit_node_encryption},
    {"UpdateAnnotations", &api::kNode, true, true, admit_update_annotations},
    {"CustomResource", nullptr, true, true, admit_custom},
    {"CustomResourceDefinition", &api::kCustomResourceDefinition, true, true, admit_definition},
    {"TimeZone", &api::kCronJob, true, true, check_time_zone},
    {"TimeZone", &api::kUpdatePlan, true, true, check_time_zone},
    {"Certificates", &api::kCertificateSigningRequest, true, true, admit_certificate_request},
    {"RoleEscalation", &api::kRole, true, true, admit_role},
    {"RoleEscalation", &api::kClusterRole, true, true, admit_role},
    {"BindingEscalation", &api::kRoleBinding, true, true, admit_binding},
    {"BindingEscalation", &api::kClusterRoleBinding, true, true, admit_binding},
};

Result<> admit_quota(Parts& parts, Request& request) {
  return parts.quotas.admit(parts, request);
}

// A new object must not outlive its namespace or its definition. Webhooks may have taken long, so
// both are checked again, and the leader makes sure that neither has changed since.
Result<> claim_containers(Parts& parts, Request& request) {
  TRY(namespace_lifecycle(parts, request));
  if (request.kind->namespaced) {
    request.claims.push_back(
        {api::storage_key(api::kNamespace, {}, request.ns), 0, 0, parts.store.version()});
  }
  if (!request.kind->is_custom) return {};
  TRY(admit_custom(parts, request));
  const std::string definition = join({request.kind->plural, ".", request.kind->group});
  request.claims.push_back({api::storage_key(api::kCustomResourceDefinition, {}, definition), 0, 0,
                            parts.store.delivered_version()});
  return {};
}

// Nodes start no container under a policy that they cannot read.
Result<> admit_image_policy(Parts&, Request& request) {
  const std::string_view name = request.object["metadata"]["name"].string();
  if (!api::is_image_policy(*request.kind, request.ns, name)) return {};
  const Result<api::ImagePolicy> policy = api::ImagePolicy::parse(request.object);
  if (policy) return {};
  api::Errors errors;
  errors.forbidden("data", policy.error().message);
  return errors.to_error("ConfigMap", name);
}

Result<> refuse_while_memory_is_short(Parts& parts, Request& request) {
  return parts.shortage.admit_create(request);
}

constexpr AdmissionRule kWholeRules[] = {
    {"MemoryShortage", nullptr, true, false, refuse_while_memory_is_short},
    {"ConsultedObjects", nullptr, true, false, limit_consulted_objects},
    {"PodSecurity", &api::kNamespace, true, true, admit_security_labels},
    {"PodSecurity", nullptr, true, true, admit_pod_security},
    {"PodResizeValidator", &api::kPod, false, true, admit_resize},
    {"CredentialRecords", &api::kConfigMap, true, true, protect_records},
    {"ImagePolicy", &api::kConfigMap, true, true, admit_image_policy},
    {"NamespaceLifecycle", nullptr, true, false, claim_containers},
    {"PodNetworks", &api::kNode, true, true, claim_pod_networks},
    {"PodNetworks", &api::kServiceCIDR, true, true, admit_pod_ranges},
    {"PoolAddresses", &api::kService, true, true, claim_pool_addresses},
    {"HostPorts", &api::kPod, true, false, refuse_reserved_host_ports},
    {"StaticAddresses", &api::kPod, true, false, admit_static_addresses},
    {"NetworkWarnings", nullptr, true, true, warn_of_network_settings},
    {"ResourceQuota", nullptr, true, true, admit_quota},
};

Result<> run(std::span<const AdmissionRule> rules, Parts& parts, Request& request) {
  for (const AdmissionRule& rule : rules) {
    if (rule.kind != nullptr && rule.kind != request.kind) continue;
    if (request.creating() ? !rule.create : !rule.update) continue;
    TRY(rule.admit(parts, request));
  }
  return {};
}

}  // namespace

Error internal_error(std::string_view why) {
  return fail(Code::kInternal, join({"Internal error occurred: ", why}));
}

const Hearer* find_hearer(const Request& request, std::string_view name) {
  for (const Hearer& hearer : request.hearers) {
    if (hearer.name == name) return &hearer;
  }
  return nullptr;
}

void outdate(Request& request) {
  for (Hearer& hearer : request.hearers)
    hearer.stale = true;
}

Error forbidden(const Request& request, std::string_view why) {
  const std::string resource = qualified_resource(request.group, request.resource);
  std::string_view name = request.name;
  if (name.empty()) name = request.object["metadata"]["generateName"].string();
  if (name.empty()) return fail(Code::kForbidden, join({resource, " is forbidden: ", why}));
  return fail(Code::kForbidden, join({resource, " \"", name, "\" is forbidden: ", why}));
}

Result<> admit(Parts& parts, Request& request) {
  return run(kRules, parts, request);
}

// Nodes and controllers go on, so that what runs keeps running. They only start no new Pods.
Result<> require_usable_guards(Parts& parts, const Request& request) {
  if (request.target == Target::kReview || request.group == "admissionregistration.k8s.io")
    return {};
  Result<> usable = parts.policies.check_usable();
  if (usable) usable = parts.webhooks.check_usable();
  if (usable) return {};
  const bool is_whole = request.object && request.subresource == api::Subresource::kNone;
  const bool is_from_user = !request.http.path.empty() && request.user.node().empty();
  const bool is_new_pod = is_whole && request.kind == &api::kPod && request.creating();
  const bool is_manifest =
      is_whole && request.object["metadata"]["annotations"][api::kManifestAnnotation];
  if (!is_from_user && !is_new_pod && !is_manifest) return {};
  return forbidden(request, usable.error().message);
}

Result<> admit_whole(Parts& parts, Request& request) {
  return run(kWholeRules, parts, request);
}

Result<> admit_delete(Parts& parts, Request& request) {
  TRY(protect_records(parts, request));
  if (request.kind == &api::kNamespace) {
    for (const std::string_view name : kImmortal) {
      if (request.name == name) return forbidden(request, "this namespace may not be deleted");
    }
  }
  if (request.kind == &api::kServiceCIDR) TRY(admit_service_cidr_delete(parts, request));
  if (request.kind == &api::kNode) warn_about_member(parts, request);
  return admit_node_delete(parts, request);
}

}  // namespace coracle::apiserver
