// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/cidr.h"
#include "api/meta.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kNetworkPolicyPortFields[] = {
    text("protocol", 1).otherwise("\"TCP\"").one_of("SCTP|TCP|UDP"),
    int_or_string("port", 2).about("Number or name; none: all."),
    int32("endPort", 3).about("Last port of a range that begins at port."),
};
constexpr Message kNetworkPolicyPort{"io.k8s.api.networking.v1.NetworkPolicyPort",
                                     kNetworkPolicyPortFields};

constexpr Field kIPBlockFields[] = {
    text("cidr", 1).required().about("Addresses, such as 10.0.0.0/8."),
    list_of("except", 2, Type::kString).about("Ranges that are excluded."),
};
constexpr Message kIPBlock{"io.k8s.api.networking.v1.IPBlock", kIPBlockFields};

constexpr Field kNetworkPolicyPeerFields[] = {
    object("podSelector", 1, kLabelSelector).about("Pods by their labels."),
    object("namespaceSelector", 2, kLabelSelector).about("Namespaces by their labels."),
    object("ipBlock", 3, kIPBlock).about("An IP block, usually outside the cluster."),
};
constexpr Message kNetworkPolicyPeer{"io.k8s.api.networking.v1.NetworkPolicyPeer",
                                     kNetworkPolicyPeerFields};

constexpr Field kPortsField = list("ports", 1, kNetworkPolicyPort).about("Ports; none: all.");

constexpr Field kNetworkPolicyEgressRuleFields[] = {
    kPortsField,
    list("to", 2, kNetworkPolicyPeer).about("Where to; none: anywhere."),
};
constexpr Message kNetworkPolicyEgressRule{"io.k8s.api.networking.v1.NetworkPolicyEgressRule",
                                           kNetworkPolicyEgressRuleFields};

constexpr Field kNetworkPolicyIngressRuleFields[] = {
    kPortsField,
    list("from", 2, kNetworkPolicyPeer).about("Where from; none: anywhere."),
};
constexpr Message kNetworkPolicyIngressRule{"io.k8s.api.networking.v1.NetworkPolicyIngressRule",
                                            kNetworkPolicyIngressRuleFields};

constexpr Field kNetworkPolicySpecFields[] = {
    object("podSelector", 1, kLabelSelector).about("Pods that the policy is for; {} means all."),
    list("ingress", 2, kNetworkPolicyIngressRule).about("Ingress rules."),
    list("egress", 3, kNetworkPolicyEgressRule).about("Egress rules."),
    list_of("policyTypes", 4, Type::kString).about("Ingress, Egress or both."),
};
constexpr Message kNetworkPolicySpec{"io.k8s.api.networking.v1.NetworkPolicySpec",
                                     kNetworkPolicySpecFields};

constexpr Field kNetworkPolicyFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kNetworkPolicySpec).about("Which Pods, and what may reach them."),
};
constexpr Message kNetworkPolicyMessage{"io.k8s.api.networking.v1.NetworkPolicy",
                                        kNetworkPolicyFields,
                                        "NetworkPolicy restricts the traffic of Pods."};

void selector_cell(json::Node policy, Wall, json::Writer& out) {
  write_selector(policy["spec"]["podSelector"], out);
}

constexpr Column kColumns[] = {text_column("Pod-Selector", selector_cell), kAgeColumn};

// networking/v1 SetDefaults_NetworkPolicy
void fill_defaults(json::Node policy) {
  const json::Node spec = policy.object("spec");
  if (spec["policyTypes"].size() > 0) return;
  spec.array("policyTypes").append("Ingress");
  if (spec["egress"]) spec["policyTypes"].append("Egress");
}

void check_ports(json::Node ports, std::string_view path, Errors& errors) {
  size_t index = 0;
  for (const json::Node each : ports) {
    const std::string at = item(path, index++);
    const json::Node port = each["port"];
    const json::Node end = each["endPort"];
    if (port) check_number_or_port_name(port, field(at, "port"), errors);
    if (!end) continue;
    if (!port) errors.required(field(at, "endPort"), "must be specified together with `port`");
    if (port.is_string())
      errors.invalid(field(at, "endPort"), end, "may not be specified when `port` is non-numeric");
    if (port.is_integer() && end.integer() < port.integer())
      errors.invalid(field(at, "endPort"), end, "must be greater than or equal to `port`");
  }
}

void check_block(json::Node block, std::string_view path, Errors& errors) {
  const std::string_view text = block["cidr"].string();
  if (text.empty()) return;  // it is required
  const std::optional<Cidr> cidr = check_cidr(block["cidr"], field(path, "cidr"), errors);
  size_t index = 0;
  for (const json::Node except : block["except"]) {
    const std::string at = item(field(path, "except"), index++);
    const std::optional<Cidr> inner = check_cidr(except, at, errors);
    if (inner && cidr && (inner->prefix <= cidr->prefix || !cidr->contains(inner->address))) {
      errors.invalid(at, except, join({"must be a strict subset of `cidr`: ", text}));
    }
  }
}

void check_peers(json::Node peers, std::string_view path, Errors& errors) {
  size_t index = 0;
  for (const json::Node peer : peers) {
    const std::string at = item(path, index++);
    const json::Node pods = peer["podSelector"];
    const json::Node namespaces = peer["namespaceSelector"];
    const json::Node block = peer["ipBlock"];
    if (pods) check_label_selector(pods, field(at, "podSelector"), errors);
    if (namespaces) check_label_selector(namespaces, field(at, "namespaceSelector"), errors);
    if (block) check_block(block, field(at, "ipBlock"), errors);
    if (!pods && !namespaces && !block) errors.required(at, "must specify a peer");
    if (block && (pods || namespaces))
      errors.forbidden(at, "may not specify both ipBlock and another peer");
  }
}

void validate(json::Node policy, Errors& errors) {
  const json::Node spec = policy["spec"];
  if (spec["podSelector"]) check_label_selector(spec["podSelector"], "spec.podSelector", errors);
  size_t index = 0;
  for (const json::Node rule : spec["ingress"]) {
    const std::string path = item("spec.ingress", index++);
    check_ports(rule["ports"], field(path, "ports"), errors);
    check_peers(rule["from"], field(path, "from"), errors);
  }
  index = 0;
  for (const json::Node rule : spec["egress"]) {
    const std::string path = item("spec.egress", index++);
    check_ports(rule["ports"], field(path, "ports"), errors);
    check_peers(rule["to"], field(path, "to"), errors);
  }
  index = 0;
  for (const json::Node type : spec["policyTypes"]) {
    if (!is_one_of(type.string(), "Egress|Ingress"))
      errors.not_supported(item("spec.policyTypes", index), type, "Egress|Ingress");
    ++index;
  }
}

}  // namespace

constinit const Kind kNetworkPolicy{.group = "networking.k8s.io",
                                    .version = "v1",
                                    .name = "NetworkPolicy",
                                    .plural = "networkpolicies",
                                    .singular = "networkpolicy",
                                    .short_names = "netpol",
                                    .message = &kNetworkPolicyMessage,
                                    .columns = kColumns,
                                    .bumps_generation = true,
                                    .fill_defaults = fill_defaults,
                                    .validate = validate};

}  // namespace coracle::api
