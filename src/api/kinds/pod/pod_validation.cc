// SPDX-License-Identifier: GPL-2.0-or-later
// PodSpecs and templates (kubernetes pkg/apis/core/validation, ValidatePodSpec).
#include "api/kinds/pod/pod_validation.h"

#include <algorithm>

#include "api/kinds/checks.h"
#include "api/kinds/core/pod_template.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr size_t kNameServersMax = 3;
constexpr size_t kSearchesMax = 32;
constexpr size_t kHostnameBytesMax = 64;

// A domain, also one that services use (_tcp.example.com), or the root.
void check_search(json::Node domain, std::string_view path, Errors& errors) {
  std::string name(domain.string());
  if (name == ".") return;
  if (name.ends_with('.')) name.pop_back();
  std::ranges::replace(name, '_', 'a');
  const std::string problem = dns1123_subdomain_problem(name);
  if (!problem.empty()) errors.invalid(path, domain, problem);
}

void check_dns(json::Node spec, std::string_view path, Errors& errors) {
  const json::Node config = spec["dnsConfig"];
  const std::string at = field(path, "dnsConfig");
  const json::Node servers = config["nameservers"];
  const bool alone = spec["dnsPolicy"].string() == "None";
  if (alone && !config)
    return errors.required(at, "must provide `dnsConfig` when `dnsPolicy` is None");
  if (alone && servers.size() == 0)
    errors.required(field(at, "nameservers"),
                    "must provide at least one DNS nameserver when `dnsPolicy` is None");
  if (servers.size() > kNameServersMax)
    errors.invalid(field(at, "nameservers"), servers, "must not have more than 3 nameservers");
  if (config["searches"].size() > kSearchesMax)
    errors.invalid(field(at, "searches"), config["searches"],
                   "must not have more than 32 search paths");
  size_t index = 0;
  for (json::Node server : servers)
    check_ip(server, item(field(at, "nameservers"), index++), errors);
  index = 0;
  for (json::Node domain : config["searches"])
    check_search(domain, item(field(at, "searches"), index++), errors);
}

void check_host_aliases(json::Node aliases, std::string_view path, Errors& errors) {
  size_t index = 0;
  for (json::Node alias : aliases) {
    const std::string at = item(path, index++);
    if (!alias["ip"].string().empty()) check_ip(alias["ip"], field(at, "ip"), errors);
    size_t name = 0;
    for (json::Node host : alias["hostnames"])
      check_subdomain_name(host, item(field(at, "hostnames"), name++), errors);
  }
}

void check_names(json::Node spec, std::string_view path, Errors& errors) {
  for (std::string_view name : {"hostname", "subdomain"}) {
    if (says_something(spec[name])) check_label_name(spec[name], field(path, name), errors);
  }
  for (std::string_view name : {"nodeName", "serviceAccountName"}) {
    if (says_something(spec[name])) check_subdomain_name(spec[name], field(path, name), errors);
  }
}

void check_hostname_override(json::Node spec, std::string_view path, Errors& errors) {
  const json::Node name = spec["hostnameOverride"];
  if (!name) return;
  const std::string at = field(path, "hostnameOverride");
  for (const std::string_view other : {"setHostnameAsFQDN", "hostNetwork"}) {
    if (spec[other].boolean())
      errors.forbidden(at, join({"may not be specified when ", other, " is true"}));
  }
  if (name.string().size() > kHostnameBytesMax) errors.too_long(at, kHostnameBytesMax);
  check_subdomain_name(name, at, errors);
}

void check_host_users(json::Node spec, std::string_view path, Errors& errors) {
  if (spec["hostUsers"].boolean(true)) return;
  for (const std::string_view name : {"hostNetwork", "hostPID", "hostIPC"}) {
    if (spec[name].boolean()) errors.forbidden(field(path, name), "when `hostUsers` is false");
  }
}

void check_single_fields(json::Node spec, std::string_view path, Errors& errors) {
  const json::Node deadline = spec["activeDeadlineSeconds"];
  if (deadline && (deadline.integer() < 1 || deadline.integer() > INT32_MAX))
    errors.invalid(field(path, "activeDeadlineSeconds"), deadline,
                   "must be between 1 and 2147483647, inclusive");
  if (spec["shareProcessNamespace"].boolean() && spec["hostPID"].boolean())
    errors.invalid(field(path, "securityContext.shareProcessNamespace"),
                   spec["shareProcessNamespace"],
                   "ShareProcessNamespace and HostPID cannot both be enabled");
  if (spec["os"]["name"].string() == "windows") refuse(field(path, "os.name"), errors);
  check_host_users(spec, path, errors);
  check_hostname_override(spec, path, errors);
}

}  // namespace

void validate_pod_spec(json::Node spec, std::string_view path, Errors& errors) {
  PodRules rules;
  rules.host_network = spec["hostNetwork"].boolean();
  rules.host_users = spec["hostUsers"].boolean(true);
  rules.never_restarts = spec["restartPolicy"].string() == "Never";
  rules.grace_seconds = spec["terminationGracePeriodSeconds"].integer();
  check_volumes(spec["volumes"], field(path, "volumes"), rules, errors);
  check_containers(spec["containers"], field(path, "containers"), rules, errors);
  check_init_containers(spec["initContainers"], field(path, "initContainers"), rules, errors);
  check_pod_resources(spec, path, errors);
  check_single_fields(spec, path, errors);
  check_dns(spec, path, errors);
  check_names(spec, path, errors);
  check_host_aliases(spec["hostAliases"], field(path, "hostAliases"), errors);
  check_pod_security(spec["securityContext"], field(path, "securityContext"), errors);
  check_windows_options(spec, path, errors);
  check_scheduling(spec, path, errors);
}

void validate_pod_template(json::Node pod_template, std::string_view path, Errors& errors) {
  const std::string metadata = field(path, "metadata");
  check_labels(pod_template["metadata"]["labels"], field(metadata, "labels"), errors);
  for (json::Node annotation : pod_template["metadata"]["annotations"]) {
    const std::string problem = loose_key_problem(annotation.key());
    if (!problem.empty()) errors.invalid(field(metadata, "annotations"), annotation.key(), problem);
  }
  if (!pod_template["spec"]) return errors.required(field(path, "spec.containers"));
  if (says_something(pod_template["spec"]["ephemeralContainers"]))
    errors.forbidden(field(path, "spec.ephemeralContainers"),
                     "ephemeral containers not allowed in pod template");
  validate_pod_spec(pod_template["spec"], field(path, "spec"), errors);
}

}  // namespace coracle::api
