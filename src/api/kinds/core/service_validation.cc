// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kinds/core/service_validation.h"

#include <set>

#include "api/kinds/checks.h"
#include "api/load_balancer.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "base/ip.h"

namespace coracle::api {
namespace {

constexpr std::string_view kFamilies = "IPv4|IPv6";
constexpr int64_t kAffinitySecondsMax = 86400;

bool is_headless(json::Node spec) {
  return spec["clusterIP"].string() == "None";
}

void check_type(json::Node spec, Errors& errors) {
  const std::string_view type = spec["type"].string();
  const bool at_nodes = type == "NodePort" || type == "LoadBalancer";
  if (at_nodes && is_headless(spec))
    errors.invalid("spec.clusterIPs[0]", "None",
                   join({"may not be set to 'None' for ", type, " services"}));
  if (type != "LoadBalancer" && spec["allocateLoadBalancerNodePorts"])
    errors.forbidden("spec.allocateLoadBalancerNodePorts",
                     "may only be used when `type` is 'LoadBalancer'");
  if (spec["healthCheckNodePort"].integer() != 0 && !has_health_check(spec))
    errors.invalid("spec.healthCheckNodePort", spec["healthCheckNodePort"],
                   "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is "
                   "'Local'");
  if (says_something(spec["loadBalancerClass"]) && type != "LoadBalancer")
    errors.forbidden("spec.loadBalancerClass", "may only be used when `type` is 'LoadBalancer'");
  const bool external = at_nodes || (type == "ClusterIP" && spec["externalIPs"].size() > 0);
  if (says_something(spec["externalTrafficPolicy"]) && !external)
    errors.invalid("spec.externalTrafficPolicy", spec["externalTrafficPolicy"],
                   "may only be set for externally-accessible services");
}

void check_port(json::Node port, bool needs_name, std::string_view path, Errors& errors) {
  const json::Node name = port["name"];
  if (!name.string().empty()) check_label_name(name, field(path, "name"), errors);
  if (name.string().empty() && needs_name) errors.required(field(path, "name"));
  if (!port["port"])
    errors.invalid(field(path, "port"), int64_t{0}, "must be between 1 and 65535, inclusive");
  if (port["targetPort"])
    check_number_or_port_name(port["targetPort"], field(path, "targetPort"), errors);
  if (says_something(port["appProtocol"]))
    check_qualified_name(port["appProtocol"], field(path, "appProtocol"), errors);
}

void check_node_ports(json::Node spec, Errors& errors) {
  const std::string_view type = spec["type"].string();
  std::set<std::pair<int64_t, std::string_view>> used;
  size_t index = 0;
  for (json::Node port : spec["ports"]) {
    const std::string path = field(item("spec.ports", index++), "nodePort");
    const json::Node node_port = port["nodePort"];
    if (node_port.integer() == 0) continue;
    if (type != "NodePort" && type != "LoadBalancer")
      errors.forbidden(path, join({"may not be used when `type` is '", type, "'"}));
    else if (!used.insert({node_port.integer(), port["protocol"].string()}).second)
      errors.duplicate(path, node_port);
  }
}

void check_external_ips(json::Node spec, Errors& errors) {
  size_t index = 0;
  for (json::Node each : spec["externalIPs"])
    check_common_ip(each, item("spec.externalIPs", index++), errors);
}

// As upstream, which allows white space around each range.
void check_source_ranges(json::Node service, Errors& errors) {
  constexpr std::string_view kNotCidr =
      "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)";
  constexpr std::string_view kPath = "spec.LoadBalancerSourceRanges";
  const json::Node ranges = service["spec"]["loadBalancerSourceRanges"];
  const json::Node annotation = service["metadata"]["annotations"][kSourceRangesAnnotation];
  const std::string path = ranges.size() > 0
                               ? std::string(kPath)
                               : join({"metadata.annotations[", kSourceRangesAnnotation, "]"});
  const bool is_balanced = service["spec"]["type"].string() == "LoadBalancer";
  if (ranges.size() > 0 && !is_balanced)
    errors.forbidden(path, "may only be used when `type` is 'LoadBalancer'");
  size_t index = 0;
  for (const json::Node range : ranges) {
    if (!parse_cidr(trim(range.string())))
      errors.invalid(item(path, index), trim(range.string()), kNotCidr);
    ++index;
  }
  if (ranges.size() > 0 || !is_balanced || trim(annotation.string()).empty()) return;
  for (const std::string_view range : split(annotation.string(), ',')) {
    if (!parse_cidr(trim(range))) errors.invalid(path, trim(range), kNotCidr);
  }
}

void check_ports(json::Node spec, Errors& errors) {
  const json::Node ports = spec["ports"];
  const bool may_be_empty = is_headless(spec) || spec["type"].string() == "ExternalName";
  if (ports.size() == 0 && !may_be_empty) errors.required("spec.ports");
  std::set<std::string_view> names;
  size_t index = 0;
  for (json::Node port : ports) {
    const std::string path = item("spec.ports", index++);
    check_port(port, ports.size() > 1, path, errors);
    const json::Node name = port["name"];
    if (!name.string().empty() && !names.insert(name.string()).second)
      errors.duplicate(field(path, "name"), name);
  }
}

void check_external_name(json::Node spec, Errors& errors) {
  if (says_something(spec["clusterIPs"]) || says_something(spec["clusterIP"]))
    errors.forbidden("spec.clusterIPs", "may not be set for ExternalName services");
  for (std::string_view name : {"ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy"}) {
    if (says_something(spec[name]))
      errors.forbidden(field("spec", name), "may not be set for ExternalName services");
  }
  const json::Node target = spec["externalName"];
  std::string_view host = target.string();
  if (host.empty()) return errors.required("spec.externalName");
  if (host.ends_with('.')) host.remove_suffix(1);
  const std::string problem = dns1123_subdomain_problem(host);
  if (!problem.empty()) errors.invalid("spec.externalName", target, problem);
}

void check_families(json::Node families, Errors& errors) {
  std::set<std::string_view> seen;
  size_t index = 0;
  for (json::Node family : families) {
    const std::string path = item("spec.ipFamilies", index++);
    if (!is_one_of(family.string(), kFamilies)) errors.not_supported(path, family, kFamilies);
    if (!seen.insert(family.string()).second) errors.duplicate(path, family);
  }
}

// An address of the family at its place, if one is named there.
void check_cluster_ip(json::Node ip, json::Node family, size_t index, Errors& errors) {
  const std::string path = item("spec.clusterIPs", index);
  if (!check_ip(ip, path, errors) || !family || family.string() == ip_family(ip.string())) return;
  errors.invalid(path, ip,
                 join({"expected an ", family.string(), " value as indicated by `",
                       item("ipFamilies", index), "`"}));
}

// ValidateServiceClusterIPsRelatedFields; what the families of the cluster allow is seen when
// addresses are given out.
void check_cluster_ips(json::Node spec, Errors& errors) {
  const json::Node ips = spec["clusterIPs"];
  const json::Node ip = spec["clusterIP"];
  const auto refuse = [&](std::string_view why) { errors.invalid("spec.clusterIPs", ips, why); };
  if (ip.string().empty() && ips.size() > 0)
    refuse("must be empty when `clusterIP` is not specified");
  else if (ips.size() > 0 && ips.first().string() != ip.string())
    refuse("first value must match `clusterIP`");
  if (ips.size() > 2) return refuse("may only hold up to 2 values");
  if (is_headless(spec)) {
    if (ips.size() > 1) refuse("'None' must be the first and only value");
    return;
  }
  const size_t before = errors.size();
  size_t index = 0;
  json::Node family = spec["ipFamilies"].first();
  for (json::Node each : ips) {
    check_cluster_ip(each, family, index++, errors);
    family = family.next();
  }
  if (errors.size() == before && ips.size() == 2 &&
      ip_family(ips.at(0).string()) == ip_family(ips.at(1).string()))
    refuse("may specify no more than one IP for each IP family");
}

void check_affinity(json::Node spec, Errors& errors) {
  const json::Node config = spec["sessionAffinityConfig"];
  if (!config) return;
  const std::string_view path = "spec.sessionAffinityConfig";
  if (spec["sessionAffinity"].string() != "ClientIP")
    return errors.forbidden(path, "must not be set when session affinity is None");
  const json::Node seconds = config["clientIP"]["timeoutSeconds"];
  if (seconds.integer() <= 0 || seconds.integer() > kAffinitySecondsMax)
    errors.invalid(field(path, "clientIP.timeoutSeconds"), seconds,
                   "must be greater than 0 and less than 86400");
}

}  // namespace

void validate_service(json::Node service, Errors& errors) {
  const json::Node spec = service["spec"];
  check_type(spec, errors);
  check_ports(spec, errors);
  check_node_ports(spec, errors);
  check_external_ips(spec, errors);
  check_source_ranges(service, errors);
  if (spec["type"].string() == "ExternalName") {
    check_external_name(spec, errors);
  } else {
    check_families(spec["ipFamilies"], errors);
    check_cluster_ips(spec, errors);
  }
  check_labels(spec["selector"], "spec.selector", errors);
  check_affinity(spec, errors);
}

// The first address stays for good, a second one may come and go
// (validateUpgradeDowngradeClusterIPs).
void validate_service_update(json::Node service, json::Node old, Errors& errors) {
  const json::Node spec = service["spec"];
  const json::Node before = old["spec"];
  if (spec["type"].string() == "ExternalName" || before["type"].string() == "ExternalName") return;
  const int64_t health_port = before["healthCheckNodePort"].integer();
  if (has_health_check(spec) && health_port != 0 &&
      spec["healthCheckNodePort"].integer() != health_port)
    errors.forbidden("spec.healthCheckNodePort", "field is immutable");
  const json::Node ips = spec["clusterIPs"];
  json::Node now = ips.first();
  size_t index = 0;
  for (const json::Node ip : before["clusterIPs"]) {
    if (!now) return;
    if (now.string() != ip.string())
      errors.invalid(item("spec.clusterIPs", index), ips, "may not change once set");
    now = now.next();
    ++index;
  }
}

}  // namespace coracle::api
