// SPDX-License-Identifier: GPL-2.0-or-later
#include <map>
#include <set>

#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/core/service_validation.h"
#include "api/kinds/members.h"
#include "api/load_balancer.h"
#include "api/meta.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kServicePortFields[] = {
    text("name", 1).about("Name of the port; needed if there is more than one."),
    text("protocol", 2).otherwise("\"TCP\"").one_of("SCTP|TCP|UDP").about("TCP, UDP or SCTP."),
    int32("port", 3).listed().must(is_port).about("Port number at the virtual IP."),
    int_or_string("targetPort", 4)
        .about("Number or name of the port on the Pods; the same as port if absent."),
    int32("nodePort", 5).or_zero().about("Port at the nodes, assigned by the server."),
    text("appProtocol", 6).about("Application protocol, as a hint."),
};
constexpr Message kServicePort = Message{"io.k8s.api.core.v1.ServicePort", kServicePortFields,
                                         "ServicePort is one port of a Service."}
                                     .with_strict_rules(check_app_protocol);

constexpr Field kClientIPConfigFields[] = {
    int32("timeoutSeconds", 1)
        .about("Seconds of inactivity after which the affinity expires, at most 86400."),
};
constexpr Message kClientIPConfig{"io.k8s.api.core.v1.ClientIPConfig", kClientIPConfigFields,
                                  "ClientIPConfig holds the settings of ClientIP affinity."};

constexpr Field kSessionAffinityConfigFields[] = {
    object("clientIP", 1, kClientIPConfig).about("Settings of ClientIP affinity."),
};
constexpr Message kSessionAffinityConfig{
    "io.k8s.api.core.v1.SessionAffinityConfig", kSessionAffinityConfigFields,
    "SessionAffinityConfig holds the settings of a Service's session affinity."};

constexpr Field kPortStatusFields[] = {
    int32("port", 1).listed().about("Port number."),
    text("protocol", 2).listed().about("TCP, UDP or SCTP."),
    text("error", 3).about("What is wrong with the port, if anything."),
};
constexpr Message kPortStatus{"io.k8s.api.core.v1.PortStatus", kPortStatusFields,
                              "PortStatus is the state of a port of a load balancer."};

void check_load_balancer_ingress(const Members& of) {
  of.one_of("ipMode", "Proxy|VIP");
}

constexpr Field kLoadBalancerIngressFields[] = {
    text("ip", 1).about("Address, if it is known."),
    text("hostname", 2).about("Host name, if there is one."),
    text("ipMode", 3).about("Whether the address is that of the Service or of a proxy."),
    list("ports", 4, kPortStatus).about("State of the ports."),
};
constexpr Message kLoadBalancerIngress =
    Message{"io.k8s.api.core.v1.LoadBalancerIngress", kLoadBalancerIngressFields,
            "LoadBalancerIngress is an address of a load balancer."}
        .with_strict_rules(check_load_balancer_ingress);

constexpr Field kLoadBalancerStatusFields[] = {
    list("ingress", 1, kLoadBalancerIngress).about("Addresses that the load balancer listens on."),
};
constexpr Message kLoadBalancerStatus{"io.k8s.api.core.v1.LoadBalancerStatus",
                                      kLoadBalancerStatusFields,
                                      "LoadBalancerStatus is the state of a load balancer."};

void check_service_classes(const Members& spec) {
  spec.one_of("trafficDistribution", "PreferClose|PreferSameZone|PreferSameNode");
  spec.check("loadBalancerClass", check_qualified_name);
  if (spec["type"].string() != "LoadBalancer")
    spec.forbid("loadBalancerClass", "may only be used when `type` is 'LoadBalancer'");
}

constexpr Field kServiceSpecFields[] = {
    list("ports", 1, kServicePort)
        .keyed_by("port")
        .map_keys("port,protocol")
        .distinct()
        .about("Ports that the Service offers."),
    map_of("selector", 2, Type::kString)
        .about("Labels of the Pods that receive the traffic; without it, endpoints are managed "
               "externally."),
    text("clusterIP", 3)
        .about("Virtual IP of the Service, assigned by the server; None for a headless Service."),
    text("type", 4)
        .otherwise("\"ClusterIP\"")
        .one_of("ClusterIP|ExternalName|LoadBalancer|NodePort")
        .about("ClusterIP, NodePort, LoadBalancer or ExternalName."),
    list_of("externalIPs", 5, Type::kString)
        .about("Additional addresses that are routed to the nodes externally."),
    text("sessionAffinity", 7)
        .otherwise("\"None\"")
        .one_of("ClientIP|None")
        .about("ClientIP keeps a client with one endpoint; None spreads connections."),
    text("loadBalancerIP", 8).about("Request to the load balancer implementation."),
    list_of("loadBalancerSourceRanges", 9, Type::kString)
        .about("If set, the load balancer accepts only clients in these CIDRs."),
    text("externalName", 10).about("For ExternalName: the DNS name that the Service stands for."),
    text("externalTrafficPolicy", 11)
        .one_of("Cluster|Local")
        .about("Cluster sends external traffic to all endpoints and masquerades its source; Local "
               "only to those on the receiving node."),
    int32("healthCheckNodePort", 12)
        .or_zero()
        .about("Of a LoadBalancer with the Local policy: the port at which each node says whether "
               "it has an endpoint."),
    boolean("publishNotReadyAddresses", 13)
        .or_zero()
        .about("If true, endpoints count as ready from the start."),
    object("sessionAffinityConfig", 14, kSessionAffinityConfig)
        .about("Settings of the session affinity."),
    text("ipFamilyPolicy", 17)
        .one_of("PreferDualStack|RequireDualStack|SingleStack")
        .about("SingleStack for one virtual IP; PreferDualStack for one of each family that the "
               "cluster has, RequireDualStack if that must be two."),
    list_of("clusterIPs", 18, Type::kString)
        .about("Virtual IPs of the Service, one a family; the first equals clusterIP."),
    list_of("ipFamilies", 19, Type::kString)
        .about("IP families of the Service, IPv4 and IPv6, in the order of its virtual IPs."),
    boolean("allocateLoadBalancerNodePorts", 20)
        .about("If false, a LoadBalancer gets no node ports."),
    text("loadBalancerClass", 21).about("Class of the load balancer implementation."),
    text("internalTrafficPolicy", 22)
        .one_of("Cluster|Local")
        .about("Cluster sends traffic to all endpoints, Local only to those of the same node."),
    text("trafficDistribution", 23).about("Preference for near endpoints, as a hint."),
};
constexpr Message kServiceSpec = Message{"io.k8s.api.core.v1.ServiceSpec", kServiceSpecFields,
                                         "ServiceSpec is the desired behaviour of a Service."}
                                     .with_strict_rules(check_service_classes);

constexpr Field kServiceStatusFields[] = {
    object("loadBalancer", 1, kLoadBalancerStatus)
        .about("State of the load balancer, if there is one."),
    list("conditions", 2, kCondition).keyed_by("type").about("Aspects of the current state."),
};
constexpr Message kServiceStatus{"io.k8s.api.core.v1.ServiceStatus", kServiceStatusFields,
                                 "ServiceStatus is the current state of a Service."};

constexpr Field kServiceFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kServiceSpec).about("Desired behaviour of the Service."),
    object("status", 3, kServiceStatus).about("Current state of the Service."),
};
constexpr Message kServiceMessage{
    "io.k8s.api.core.v1.Service", kServiceFields,
    "Service is a stable name and address in front of a set of Pods."};

void cluster_ip_cell(json::Node service, Wall, json::Writer& out) {
  const std::string_view ip = service["spec"]["clusterIPs"].first().string();
  out.value(ip.empty() ? "<none>" : ip);
}

// Sorted, and cut where it would make the table wide (printers, loadBalancerStatusStringer).
std::string load_balancer_text(json::Node status) {
  constexpr size_t kWidth = 16;
  std::set<std::string_view> names;
  for (json::Node ingress : status["loadBalancer"]["ingress"]) {
    const std::string_view ip = ingress["ip"].string(ingress["hostname"].string());
    if (!ip.empty()) names.insert(ip);
  }
  std::string text;
  for (const std::string_view name : names)
    add_listed(text, name);
  if (text.size() > kWidth) text.replace(kWidth - 3, std::string::npos, "...");
  return text;
}

void external_ip_cell(json::Node service, Wall, json::Writer& out) {
  const json::Node spec = service["spec"];
  if (spec["type"].string() == "ExternalName") return out.value(spec["externalName"].string());
  const bool balanced = spec["type"].string() == "LoadBalancer";
  std::string text = balanced ? load_balancer_text(service["status"]) : std::string();
  for (json::Node ip : spec["externalIPs"])
    add_listed(text, ip.string());
  if (text.empty()) text = balanced ? "<pending>" : "<none>";
  out.value(text);
}

void ports_cell(json::Node service, Wall, json::Writer& out) {
  std::string text;
  for (json::Node port : service["spec"]["ports"]) {
    std::string one = std::to_string(port["port"].integer());
    if (port["nodePort"].integer() > 0)
      one.append(":").append(std::to_string(port["nodePort"].integer()));
    add_listed(text, join({one, "/", port["protocol"].string()}));
  }
  out.value(text.empty() ? std::string("<none>") : text);
}

void selector_cell(json::Node service, Wall, json::Writer& out) {
  out.value(labels_text(service["spec"]["selector"]));
}

constexpr Column kColumns[] = {
    {.name = "Type", .cell = text_at<"spec.type">, .description = "How the Service is offered."},
    {.name = "Cluster-IP", .cell = cluster_ip_cell, .description = "Virtual IP."},
    {.name = "External-IP", .cell = external_ip_cell, .description = "Addresses from outside."},
    {.name = "Port(s)", .cell = ports_cell, .description = "Ports that the Service offers."},
    kAgeColumn,
    {.name = "Selector",
     .cell = selector_cell,
     .wide = true,
     .description = "Labels of the Pods behind it."},
};

constexpr SelectableField kSelectable[] = {
    {"spec.clusterIP",
     [](json::Node service) { return std::string(service["spec"]["clusterIP"].string()); }},
    {"spec.type", [](json::Node service) { return std::string(service["spec"]["type"].string()); }},
};

constexpr int64_t kAffinitySeconds = 10800;

void default_affinity(json::Node spec) {
  if (spec["sessionAffinity"].string() == "None") return spec.remove("sessionAffinityConfig");
  if (spec["sessionAffinity"].string() != "ClientIP") return;
  if (spec["sessionAffinityConfig"]["clientIP"]["timeoutSeconds"]) return;
  const json::Node client_ip = spec.object("sessionAffinityConfig").object("clientIP");
  client_ip.set("timeoutSeconds", kAffinitySeconds);
}

void default_target_port(json::Node port) {
  const json::Node target = port["targetPort"];
  const bool empty = target.is_string() ? target.string().empty() : target.integer() == 0;
  if (empty) port.set("targetPort", port["port"]);
}

// Reachable from outside the cluster (pkg/apis/core, ExternallyAccessible).
bool is_external(json::Node spec) {
  const std::string_view type = spec["type"].string();
  return type == "LoadBalancer" || type == "NodePort" ||
         (type == "ClusterIP" && spec["externalIPs"].size() > 0);
}

void fill_defaults(json::Node service) {
  const json::Node spec = service["spec"];
  default_affinity(spec);
  for (json::Node port : spec["ports"])
    default_target_port(port);
  for (const json::Node ingress : service["status"]["loadBalancer"]["ingress"]) {
    if (!ingress["ip"].string().empty() && ingress["ipMode"].string().empty())
      ingress.set("ipMode", "VIP");
  }
  if (spec["type"].string() == "ExternalName") return;
  if (is_external(spec) && spec["externalTrafficPolicy"].string().empty())
    spec.set("externalTrafficPolicy", "Cluster");
  if (spec["type"].string() == "LoadBalancer" && !spec["allocateLoadBalancerNodePorts"])
    spec.set("allocateLoadBalancerNodePorts", true);
  if (!spec["internalTrafficPolicy"]) spec.set("internalTrafficPolicy", "Cluster");
}

// clusterIP and the first of clusterIPs say the same (pkg/registry/core/service, strategy.go).
void align_cluster_ips(json::Node spec) {
  const std::string ip(spec["clusterIP"].string());
  if (ip.empty() || spec["clusterIPs"].size() > 0) return;
  spec.array("clusterIPs").append(ip);
}

// An update that leaves the addresses out keeps them; one that changes it to or from ExternalName
// takes along what belongs to the old type (patchAllocatedValues, normalizeClusterIPs).
void keep_cluster_ips(json::Node spec, json::Node old) {
  if (old["type"].string() == "ExternalName") return;
  if (spec["type"].string() == "ExternalName") {
    for (std::string_view name :
         {"clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy"}) {
      if (json::equal(spec[name], old[name])) spec.remove(name);
    }
    return;
  }
  const auto keep = [&](std::string_view name) {
    if (!says_something(spec[name])) spec.set(name, old[name]);
  };
  // In the order of a create: what is sent again is the same text, and nothing to write.
  if (says_something(spec["clusterIP"])) keep("clusterIPs");
  for (std::string_view name : {"ipFamilyPolicy", "ipFamilies", "clusterIPs", "clusterIP"})
    keep(name);
  // Only clusterIP was changed: clusterIPs follows.
  if (spec["clusterIP"].string() != old["clusterIP"].string() &&
      json::equal(spec["clusterIPs"], old["clusterIPs"]))
    spec.remove("clusterIPs");
}

std::set<int64_t> used_node_ports(json::Node spec) {
  std::set<int64_t> used;
  for (const json::Node port : spec["ports"])
    used.insert(port["nodePort"].integer());
  return used;
}

// Ports that an update leaves without one keep theirs, by name; a type that has none drops those
// that it did not change (pkg/registry/core/service, patchAllocatedValues,
// dropTypeDependentFields).
void keep_node_ports(json::Node spec, json::Node old) {
  if (!needs_node_ports(old)) return;
  if (needs_node_ports(spec)) {
    std::set<int64_t> used = used_node_ports(spec);
    std::map<std::string_view, int64_t> by_name;
    for (const json::Node before : old["ports"])
      by_name[before["name"].string()] = before["nodePort"].integer();
    for (const json::Node port : spec["ports"]) {
      const int64_t taken = by_name[port["name"].string()];
      if (port["nodePort"].integer() == 0 && taken != 0 && used.insert(taken).second)
        port.set("nodePort", taken);
    }
    return;
  }
  const std::set<int64_t> used = used_node_ports(old);
  for (const json::Node port : spec["ports"]) {
    if (used.contains(port["nodePort"].integer())) port.remove("nodePort");
  }
}

void drop_what_the_type_had(json::Node service, json::Node old) {
  const json::Node spec = service["spec"];
  const json::Node before = old["spec"];
  const auto drop_same = [&](std::string_view name) {
    if (spec[name] && json::equal(spec[name], before[name])) spec.remove(name);
  };
  if (is_external(before) && !is_external(spec)) drop_same("externalTrafficPolicy");
  if (has_health_check(before) && !has_health_check(spec)) drop_same("healthCheckNodePort");
  if (has_health_check(spec) && spec["healthCheckNodePort"].integer() == 0)
    spec.set("healthCheckNodePort", before["healthCheckNodePort"]);
  if (before["type"].string() != "LoadBalancer" || spec["type"].string() == "LoadBalancer") return;
  drop_same("allocateLoadBalancerNodePorts");
  drop_same("loadBalancerClass");
  drop_same("loadBalancerSourceRanges");
  if (service["status"]["loadBalancer"]) service["status"].object("loadBalancer").clear();
}

void prepare(json::Node service, json::Node old) {
  if (old) {
    keep_cluster_ips(service["spec"], old["spec"]);
    keep_node_ports(service["spec"], old["spec"]);
    drop_what_the_type_had(service, old);
  } else {
    service.remove("status");
    service.object("status").object("loadBalancer");
  }
  align_cluster_ips(service["spec"]);
}

// kubernetes pkg/api/service/warnings.go
void warn(json::Node service, std::string& out) {
  const json::Node spec = service["spec"];
  if (spec["clusterIP"].string() == "None") {
    if (spec["sessionAffinity"].string() == "ClientIP")
      out = "spec.SessionAffinity is ignored for headless services";
  } else if (spec["externalIPs"].size() > 0) {
    out = "spec.externalIPs is deprecated and may no longer be implemented in some clusters";
  }
}

}  // namespace

constinit const Kind kService{.group = "",
                              .version = "v1",
                              .name = "Service",
                              .plural = "services",
                              .singular = "service",
                              .short_names = "svc",
                              .categories = "all",
                              .message = &kServiceMessage,
                              .columns = kColumns,
                              .selectable = kSelectable,
                              .subresources = bit(Subresource::kStatus),
                              .name_rule = NameRule::kLabel,
                              .has_status = true,
                              .allow_create_on_update = true,
                              .fill_defaults = fill_defaults,
                              .prepare = prepare,
                              .validate = validate_service,
                              .validate_update = validate_service_update,
                              .validate_status = check_balancers,
                              .warn = warn};

}  // namespace coracle::api
