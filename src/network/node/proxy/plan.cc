// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/proxy/plan.h"

#include <algorithm>
#include <utility>

#include "api/load_balancer.h"
#include "api/network/server_addresses.h"
#include "api/pod/host_ports.h"
#include "api/pod/pod_phase.h"
#include "base/bytes.h"
#include "base/sort.h"

namespace coracle::proxy {

namespace {

constexpr Ip4 kLocalhost{0x7f000001};
constexpr std::string_view kOtherProxy = "service.kubernetes.io/service-proxy-name";
constexpr std::string_view kHeadless = "service.kubernetes.io/headless";  // only for DNS

enum class Wanted : uint8_t { kReady, kServingWhileTerminating };

struct Choice {
  Wanted wanted = Wanted::kReady;
  std::string_view node;            // empty: all nodes
  std::string_view hints = {};      // "forNodes", "forZones"; empty: they do not count
  std::string_view hinted_at = {};  // this node or its zone
  const Place* here = nullptr;
};

bool has_hint(json::Node endpoint, std::string_view hints, std::string_view at) {
  for (const json::Node hint : endpoint["hints"][hints]) {
    if (hint["name"].string() == at) return true;
  }
  return false;
}

bool is_wanted(json::Node endpoint, const Choice& choice) {
  if (!choice.node.empty() && endpoint["nodeName"].string() != choice.node) return false;
  if (!choice.hints.empty() && !has_hint(endpoint, choice.hints, choice.hinted_at)) return false;
  const json::Node conditions = endpoint["conditions"];
  // An absent condition is read as true, except terminating (discovery/v1 EndpointConditions).
  const bool ready = conditions["ready"].boolean(true);
  if (choice.wanted == Wanted::kReady) return ready;
  return conditions["terminating"].boolean() && conditions["serving"].boolean(ready);
}

// The slice's port that carries this Service port; -1 if the slice has none. Endpoint ports are
// matched by name.
int64_t slice_port(json::Node slice, std::string_view name, std::string_view protocol) {
  for (const json::Node port : slice["ports"]) {
    if (port["name"].string() == name && port["protocol"].string("TCP") == protocol)
      return port["port"].integer(-1);
  }
  return -1;
}

// Sites behind NAT may use the same address, which here leads to this node and not to that Pod.
bool is_at_another_site(json::Node endpoint, const Ip& address, const Place* here) {
  return here != nullptr && std::ranges::count(here->addresses, address) > 0 &&
         endpoint["targetRef"] && endpoint["nodeName"].string(here->node) != here->node;
}

void collect(json::Node slice,
             int64_t port,
             const Choice& choice,
             std::vector<port::Backend>& backends) {
  for (const json::Node endpoint : slice["endpoints"]) {
    if (!is_wanted(endpoint, choice)) continue;
    // All addresses of an endpoint are the same pod; only the first is used (upstream does the
    // same).
    const auto address = parse_ip(endpoint["addresses"].at(0).string());
    if (address && !is_at_another_site(endpoint, *address, choice.here))
      backends.push_back({*address, static_cast<uint16_t>(port)});
  }
}

// Which hints lead here: none unless every ready endpoint has them (upstream
// pkg/proxy/topology.go).
Choice near(const std::vector<json::Node>& slices, const Place& here) {
  for (const auto& [hints, at] :
       {std::pair{"forNodes", here.node}, std::pair{"forZones", here.zone}}) {
    bool all = !at.empty();
    bool any = false;
    for (const json::Node slice : slices) {
      for (const json::Node endpoint : slice["endpoints"]) {
        if (!endpoint["conditions"]["ready"].boolean(true)) continue;
        all = all && endpoint["hints"][hints].size() > 0;
        any = any || has_hint(endpoint, hints, at);
      }
    }
    if (all && any) return {Wanted::kReady, {}, hints, at};
  }
  return {};
}

std::vector<port::Backend> chosen(json::Node service_port,
                                  const std::vector<json::Node>& slices,
                                  const Choice& choice) {
  std::vector<port::Backend> backends;
  for (const json::Node slice : slices) {
    const int64_t port =
        slice_port(slice, service_port["name"].string(), service_port["protocol"].string("TCP"));
    if (port > 0 && port <= 65535) collect(slice, port, choice, backends);
  }
  sort(backends);
  backends.erase(std::unique(backends.begin(), backends.end()), backends.end());
  return backends;
}

std::vector<port::Backend> backends_of(json::Node service_port,
                                       const std::vector<json::Node>& slices,
                                       const Choice& choice) {
  std::vector<port::Backend> ready = chosen(service_port, slices, choice);
  if (!ready.empty()) return ready;
  // Hints are for those that are ready.
  return chosen(service_port, slices,
                {Wanted::kServingWhileTerminating, choice.node, {}, {}, choice.here});
}

uint32_t affinity_seconds(json::Node spec) {
  if (spec["sessionAffinity"].string() != "ClientIP") return 0;
  constexpr int64_t kDefault = 10'800;  // core/v1 defaults
  return static_cast<uint32_t>(
      spec["sessionAffinityConfig"]["clientIP"]["timeoutSeconds"].integer(kDefault));
}

// 0.0.0.0 or ::, whichever is of the same family.
Ip any_like(const Ip& address) {
  return Cidr{address, 0}.network();
}

// loadBalancerSourceRanges of one family. Ranges of only the other family admit nobody.
std::optional<std::vector<Cidr>> source_ranges(json::Node service, bool six) {
  std::vector<std::string_view> texts;
  for (const json::Node range : service["spec"]["loadBalancerSourceRanges"])
    texts.push_back(range.string());
  const std::string_view annotated =
      trim(service["metadata"]["annotations"][api::kSourceRangesAnnotation].string());
  if (texts.empty() && !annotated.empty()) texts = split(annotated, ',');
  if (texts.empty()) return std::nullopt;
  std::vector<Cidr> ranges;
  for (const std::string_view text : texts) {
    const std::optional<Cidr> range = parse_cidr(trim(text));
    if (!range || range->is_ip6() != six) continue;
    if (range->prefix == 0) return std::nullopt;
    ranges.emplace_back(range->network(), range->prefix);
  }
  return ranges;
}

struct OutsideAddress {
  Ip address;
  bool is_restricted = false;  // by the source ranges
};

// Of the family of `inner`. Of two equal ones the first counts, so the restricted ones come first.
std::vector<OutsideAddress> outside_addresses(json::Node service,
                                              const Ip& inner,
                                              const Place& here) {
  std::vector<OutsideAddress> addresses;
  const auto add = [&](json::Node text, bool is_restricted) {
    const auto address = parse_ip(text.string());
    if (address && !address->is_any() && address->is_ip6() == inner.is_ip6())
      addresses.push_back({*address, is_restricted});
  };
  if (service["spec"]["type"].string() == "LoadBalancer") {
    for (const json::Node ingress : service["status"]["loadBalancer"]["ingress"]) {
      // A proxy that ends connections itself must be reached, not stood in for (KEP-1860).
      if (ingress["ipMode"].string("VIP") == "VIP") add(ingress["ip"], true);
    }
    const bool lists_this_node = std::ranges::any_of(addresses, [&](const OutsideAddress& each) {
      return std::ranges::count(here.addresses, each.address) > 0;
    });
    // A node that gets another address without a server cannot correct the status.
    for (const Ip& current : here.current_addresses) {
      if (lists_this_node && api::is_balanced_by_nodes(service) &&
          current.is_ip6() == inner.is_ip6() &&
          std::ranges::count(addresses, current, &OutsideAddress::address) == 0)
        addresses.push_back({current, true});
    }
  }
  for (const json::Node ip : service["spec"]["externalIPs"])
    add(ip, false);
  return addresses;
}

// What it costs to find the backends of one port. It covers up to seven passes over the slices.
uint64_t search_cost(const std::vector<json::Node>& slices) {
  constexpr uint64_t kPortsPerCost = 256;
  constexpr uint64_t kEndpointsPerCost = 4;
  uint64_t ports = 0;
  uint64_t endpoints = 0;
  for (const json::Node slice : slices) {
    ports += slice["ports"].size();
    for (const json::Node endpoint : slice["endpoints"])
      endpoints +=
          1 + (endpoint["hints"]["forZones"].size() + endpoint["hints"]["forNodes"].size()) / 4;
  }
  return ports / kPortsPerCost + (slices.size() + endpoints) / kEndpointsPerCost;
}

uint64_t rule_cost(const port::VirtualService& service) {
  constexpr uint64_t kServiceCost = 4;
  constexpr uint64_t kSourceCost = 4;
  return kServiceCost + service.backends.size() + service.inside.size() + service.draining.size() +
         (service.sources ? service.sources->size() * kSourceCost : 0);
}

bool is_at_nodes(json::Node spec) {
  return spec["type"].string() == "NodePort" || spec["type"].string() == "LoadBalancer";
}

// Only the type NodePort asks for all of the node's networks.
std::vector<Ip> node_port_addresses(json::Node spec, const Ip& inner, const Place& here) {
  if (spec["type"].string() == "NodePort") return {any_like(inner)};
  std::vector<Ip> all;
  for (const Ip& each : here.current_addresses.empty() ? here.addresses : here.current_addresses) {
    if (each.is_ip6() == inner.is_ip6() && !is_loopback(each)) all.push_back(each);
  }
  return all;
}

// Its backends leave only when they are dead or cut off, and its clients keep one connection open.
bool is_api_service(json::Node service) {
  const json::Node metadata = service["metadata"];
  return metadata["name"].string() == "kubernetes" && metadata["namespace"].string() == "default";
}

// A forward that Pods cannot use, as one on loopback, leaves the backends as they are.
void use_port_forwards(port::VirtualService& service,
                       const std::vector<json::Node>& slices,
                       std::string_view in_use) {
  std::vector<api::ServerAddress> servers;
  for (const json::Node slice : slices) {
    if (slice["metadata"]["name"].string() == "kubernetes") servers = api::server_addresses(slice);
  }
  std::vector<port::Backend> backends;
  for (const std::string& text : api::forwarded_backends(servers, in_use)) {
    const HostPort forward = parse_host_port(text, 0).value_or(HostPort());
    const std::optional<Ip> address = parse_ip(forward.host);
    if (!address || is_loopback(*address) || address->is_ip6() != service.at.address.is_ip6())
      continue;
    const port::Backend backend{*address, forward.port};
    const auto at = std::ranges::lower_bound(backends, backend);
    if (at == backends.end() || *at != backend) backends.insert(at, backend);
  }
  if (!backends.empty()) service.backends = std::move(backends);
}

struct ServicePlan {
  RuleBudget& budget;
  std::vector<port::VirtualService> services = {};

  bool add(port::VirtualService service) {
    if (!budget.take(rule_cost(service))) return false;
    services.push_back(std::move(service));
    return true;
  }
};

// A node port for the node itself, as for a registry that images name localhost:32000.
port::VirtualService at_localhost(port::VirtualService node_port) {
  node_port.at.address = kLocalhost;
  if (!node_port.inside.empty()) node_port.backends = std::exchange(node_port.inside, {});
  node_port.masquerade = true;
  return node_port;
}

// What one of its cluster IPs stands for. `slices` are of that family.
void plan_family(const Ip& address,
                 json::Node service,
                 const std::vector<json::Node>& slices,
                 const Place& here,
                 ServicePlan& planned) {
  const json::Node spec = service["spec"];
  const std::vector<OutsideAddress> outside = outside_addresses(service, address, here);
  const bool inside_local = spec["internalTrafficPolicy"].string() == "Local";
  const bool outside_local = spec["externalTrafficPolicy"].string() == "Local";
  const Choice local{Wanted::kReady, here.node};
  Choice any = near(slices, here);
  any.here = &here;
  const uint64_t cost_per_port = search_cost(slices);
  const std::optional<std::vector<Cidr>> sources = source_ranges(service, address.is_ip6());
  for (const json::Node port : spec["ports"]) {
    const std::string_view protocol = port["protocol"].string("TCP");
    const int64_t number = port["port"].integer();
    if (number < 1 || number > 65535) continue;
    if (!planned.budget.take(cost_per_port)) return;
    port::VirtualService inner;
    inner.at = {address, transport_of(protocol), static_cast<uint16_t>(number)};
    inner.affinity_seconds = affinity_seconds(spec);
    if (inner.at.transport == port::Transport::kUdp)
      inner.draining = chosen(port, slices, {Wanted::kServingWhileTerminating, {}});
    inner.resets_connections = is_api_service(service);
    port::VirtualService outer = inner;
    inner.backends = backends_of(port, slices, inside_local ? local : any);
    if (is_api_service(service) && !here.forwarded_server.empty())
      use_port_forwards(inner, slices, here.forwarded_server);
    if (!planned.add(std::move(inner))) return;
    const int64_t node_port = is_at_nodes(spec) ? port["nodePort"].integer() : 0;
    if (outside.empty() && node_port == 0) continue;
    outer.backends = backends_of(port, slices, outside_local ? local : any);
    outer.masquerade = !outside_local;
    // Of those who are inside already, no policy of the outside is asked.
    if (outside_local) outer.inside = backends_of(port, slices, any);
    if (outer.inside == outer.backends) outer.inside.clear();
    for (const OutsideAddress& each : outside) {
      port::VirtualService added = outer;
      added.at.address = each.address;
      if (each.is_restricted) added.sources = sources;
      if (!planned.add(std::move(added))) return;
    }
    if (node_port < 1 || node_port > 65535) continue;
    outer.at.port = static_cast<uint16_t>(node_port);
    for (const Ip& each : node_port_addresses(spec, address, here)) {
      outer.at.address = each;
      if (!planned.add(outer)) return;
    }
    if (!address.is_ip6() && !planned.add(at_localhost(std::move(outer)))) return;
  }
}

}  // namespace

port::Transport transport_of(std::string_view protocol) {
  if (protocol == "SCTP") return port::Transport::kSctp;
  return protocol == "UDP" ? port::Transport::kUdp : port::Transport::kTcp;
}

std::vector<Ip> cluster_ips(json::Node spec) {
  std::vector<Ip> addresses;
  for (const json::Node text : spec["clusterIPs"]) {
    if (const auto address = parse_ip(text.string())) addresses.push_back(*address);
  }
  return addresses;
}

std::vector<port::VirtualService> plan_service(json::Node service,
                                               const std::vector<json::Node>& slices,
                                               const Place& here,
                                               RuleBudget* budget) {
  if (service["spec"]["type"].string() == "ExternalName") return {};
  if (service["metadata"]["labels"][kOtherProxy]) return {};
  RuleBudget unlimited;
  ServicePlan planned{budget != nullptr ? *budget : unlimited};
  for (const Ip& address : cluster_ips(service["spec"])) {
    std::vector<json::Node> alike = slices;
    std::erase_if(alike, [type = address.is_ip6() ? "IPv6" : "IPv4"](json::Node slice) {
      return slice["addressType"].string() != type || slice["metadata"]["labels"][kHeadless];
    });
    plan_family(address, service, alike, here, planned);
  }
  return std::move(planned.services);
}

std::vector<port::VirtualService> plan_host_ports(json::Node pod, std::vector<Ip> addresses) {
  std::vector<port::VirtualService> planned;
  const json::Node spec = pod["spec"];
  if (api::has_ended(pod) || spec["hostNetwork"].boolean()) return planned;
  if (addresses.empty()) {
    for (const json::Node each : pod["status"]["podIPs"])
      if (const auto address = parse_ip(each["ip"].string())) addresses.push_back(*address);
  }
  for (const Ip& address : addresses) {
    for (const api::HostPort& port : api::host_ports(spec)) {
      Ip outer = parse_ip(port.address).value_or(Ip());
      if (outer == Ip()) outer = any_like(address);
      if (outer.is_ip6() != address.is_ip6()) continue;
      port::VirtualService led{
          {outer, transport_of(port.protocol), static_cast<uint16_t>(port.port)},
          {{address, static_cast<uint16_t>(port.inside)}}};
      planned.push_back(led);
      if (outer != Ip()) continue;
      led.at.address = kLocalhost;  // the one of the node's addresses that was missing
      planned.push_back(std::move(led));
    }
  }
  return planned;
}

}  // namespace coracle::proxy
