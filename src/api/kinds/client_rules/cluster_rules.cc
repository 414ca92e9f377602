// SPDX-License-Identifier: GPL-2.0-or-later
// Client rules for networking, nodes, namespaces and their policies (kubernetes
// pkg/apis/*/validation).
#include "api/kinds/checks.h"
#include "api/kinds/cidr.h"
#include "api/kinds/client_rules/members.h"

namespace coracle::api {
namespace {

void check_service_classes(const Members& spec) {
  spec.one_of("trafficDistribution", "PreferClose|PreferSameZone|PreferSameNode");
  spec.check("loadBalancerClass", check_qualified_name);
  if (spec["type"].string() != "LoadBalancer")
    spec.forbid("loadBalancerClass", "may only be used when `type` is 'LoadBalancer'");
}

void check_app_protocol(const Members& port) {
  port.check("appProtocol", check_qualified_name);
}

void check_ingress_parameters(const Members& parameters) {
  parameters.check("apiGroup", check_subdomain_name);
  parameters.check("kind|name", check_path_segment);
  if (parameters["scope"].string() == "Namespace") {
    parameters.require("namespace");
    parameters.check("namespace", check_label_name);
  } else {
    parameters.forbid("namespace", "`parameters.scope` is set to 'Cluster'");
  }
}

void check_namespace_phase(const Members& ns) {
  const Members status = ns.below("status");
  if (!status["phase"]) return;
  const bool is_deleted = static_cast<bool>(ns["metadata"]["deletionTimestamp"]);
  if (status["phase"].string() == (is_deleted ? "Terminating" : "Active")) return;
  status.invalid("phase", is_deleted
                              ? "may only be 'Terminating' if `deletionTimestamp` is not empty"
                              : "may only be 'Active' if `deletionTimestamp` is empty");
}

void check_limit_item(const Members& limit) {
  const std::string_view type = limit["type"].string();
  limit.check("type", check_qualified_name);
  if (type.find('/') == std::string_view::npos &&
      !is_one_of(type, "Pod|Container|PersistentVolumeClaim"))
    limit.invalid("type", "must be a standard limit type or fully qualified");
  limit.check_keys("max|min|default|defaultRequest|maxLimitRequestRatio");
}

void check_flow_verbs(const Members& rule) {
  rule.one_of("verbs", "*|create|delete|deletecollection|get|list|patch|proxy|update|watch");
}

void check_name_or_wildcard(json::Node name, std::string_view path, Errors& errors) {
  if (name.string() != "*") check_subdomain_name(name, path, errors);
}

void check_flow_url(json::Node url, std::string_view path, Errors& errors) {
  if (url.string() != "*" && !url.string().starts_with('/'))
    errors.invalid(path, url, "must start with slash");
}

void require_type(const Members& condition) {
  condition.require("type");
}

constexpr TypeRule kClusterRules[] = {
    {"ServiceSpec", check_service_classes},
    {"ServicePort", check_app_protocol},
    {"EndpointPort", check_app_protocol},
    {"LoadBalancerIngress", [](const Members& of) { of.one_of("ipMode", "Proxy|VIP"); }},
    {"ForZone", [](const Members& of) { of.check("name", check_label_value); }},
    {"ForNode", [](const Members& of) { of.check("name", check_subdomain_name); }},
    {"IngressSpec", [](const Members& of) { of.check("ingressClassName", check_subdomain_name); }},
    {"IngressTLS", [](const Members& of) { of.check("secretName", check_subdomain_name); }},
    {"IngressServiceBackend", [](const Members& of) { of.check("name", check_label_name); }},
    {"IngressClass",
     [](const Members& of) {
       of.require("spec");
       of.below("spec").require("controller");
       of.below("spec").check("controller", check_prefixed_path);
     }},
    {"IngressClassParametersReference", check_ingress_parameters},
    {"ParentReference",
     [](const Members& of) { of.check("resource|namespace|name", check_path_segment); }},
    {"NodeSpec",
     [](const Members& of) {
       of.check("podCIDR", [](json::Node range, std::string_view path, Errors& errors) {
         check_cidr(range, path, errors);
       });
     }},
    {"NodeStatus", [](const Members& of) { of.check("capacity|allocatable", check_amount); }},
    {"Overhead",
     [](const Members& of) {
       of.check_keys("podFixed");
       of.check("podFixed", check_amount);
     }},
    {"Namespace", check_namespace_phase},
    {"LimitRangeItem", check_limit_item},
    {"ScopedResourceSelectorRequirement",
     [](const Members& of) { of.require("scopeName|operator"); }},
    {"Event",
     [](const Members& of) {
       if (of["eventTime"]) of.check("reportingComponent", check_qualified_name);
     }},
    {"RoleRef", [](const Members& of) { of.check("name", check_path_segment); }},
    {"ResourceSliceSpec",
     [](const Members& of) {
       if (!of["allNodes"].boolean(true))
         of.invalid("allNodes", "must be either unset or set to true");
     }},
    {"PriorityLevelConfigurationReference",
     [](const Members& of) { of.check("name", check_subdomain_name); }},
    {"ServiceAccountSubject",
     [](const Members& of) {
       of.check("name", check_name_or_wildcard);
       of.check("namespace", check_label_name);
     }},
    {"ResourcePolicyRule",
     [](const Members& of) {
       check_flow_verbs(of);
       of.check("namespaces", check_name_or_wildcard);
     }},
    {"NonResourcePolicyRule",
     [](const Members& of) {
       check_flow_verbs(of);
       of.check("nonResourceURLs", check_flow_url);
     }},
    {"FlowSchemaCondition", require_type},
    {"PriorityLevelConfigurationCondition", require_type},
};

}  // namespace

std::span<const TypeRule> cluster_rules() {
  return kClusterRules;
}

}  // namespace coracle::api
