// SPDX-License-Identifier: GPL-2.0-or-later
// Services of type LoadBalancer where there is no cloud: the nodes themselves are the balancer. The
// status gets the addresses of all ready nodes (with externalTrafficPolicy Local, of those where
// endpoints are) and the proxy of every node serves the Service's ports there (as k3s' ServiceLB
// does with a pod a node and Service). A port of the nodes belongs to one Service: the one that is
// served there, else the first by namespace and name; never to one that would cut off this cluster.
// Services that use load-balancer-pool are left to load_balancer_pool.cc.
#include "api/load_balancer.h"

#include <algorithm>

#include "api/conditions.h"
#include "api/network/pod_encryption.h"
#include "base/bytes.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "network/controller/load_balancer_status.h"
#include "network/controller/rows.h"
#include "network/controller/service_endpoints.h"

namespace coracle::controllers {

namespace {

constexpr size_t kAddressesMax = 64;
constexpr int64_t kSshPort = 22;  // the way in for whoever repairs a device

bool is_ours(const Now& now, json::Node service) {
  return api::is_balanced_by_nodes(service) && !has_foreign_status(now, service) &&
         !uses_pool(now, service);
}

bool is_served(json::Node service) {
  return service["status"]["loadBalancer"]["ingress"].size() > 0;
}

api::Related balancers_with(json::Node port, bool are_served = false) {
  return api::balancers_with(std::to_string(port["port"].integer()), port["protocol"].string(),
                             are_served);
}

using Ports = std::set<std::pair<int64_t, std::string_view>>;

bool has_any_port(json::Node service, const Ports& ports) {
  for (const json::Node port : service["spec"]["ports"]) {
    if (ports.contains({port["port"].integer(), port["protocol"].string("TCP")})) return true;
  }
  return false;
}

// A Service with a better claim to one of the ports: one that is served, or else an earlier one.
// The index has them in that order, so no search goes past the Service itself.
api::ObjectRef find_rival(const Now& now, const Parsed& service) {
  Ports ports;
  for (const json::Node port : service.node["spec"]["ports"])
    ports.emplace(port["port"].integer(), port["protocol"].string("TCP"));
  api::ObjectRef rival;
  std::set<api::Key> seen;
  const auto goes_on = [&](const api::Key& key) {
    if (key.ns == service.ref->ns() && key.name == service.ref->name()) return false;
    const api::ObjectRef object =
        seen.insert(key).second ? now.state.get(api::kService, key.ns, key.name) : api::ObjectRef();
    if (!object || object->deleting()) return true;
    const Parsed other = parse(object);
    if (is_ours(now, other.node) && has_any_port(other.node, ports)) rival = object;
    return !rival;
  };
  for (const bool are_served : {true, false}) {
    if (!are_served && is_served(service.node)) break;
    for (const json::Node port : service.node["spec"]["ports"]) {
      if (!rival)
        api::for_each_related_key(now.state, balancers_with(port, are_served), nullptr, goes_on);
    }
  }
  return rival;
}

// Empty: the ports are free.
std::string taken_by(const Now& now, const Parsed& service) {
  for (const json::Node port : service.node["spec"]["ports"]) {
    const std::string_view protocol = port["protocol"].string("TCP");
    if (protocol == "TCP" && port["port"].integer() == kSshPort)
      return "a port that is reserved on the nodes";
    std::string reserved =
        api::reserved_port(now.listeners, now.state, protocol, port["port"].integer());
    if (!reserved.empty()) return reserved;
  }
  const api::ObjectRef rival = find_rival(now, service);
  if (!rival) return {};
  return join({"a port that Service ", rival->ns(), "/", rival->name(), " already uses"});
}

// "/n1/n2/": no name holds a slash.
std::string nodes_with_endpoints(const Now& now, const api::Key& service, std::string_view family) {
  std::string nodes = "/";
  api::for_each(now.state, api::kEndpointSlice, service.ns, [&](const api::ObjectRef& object) {
    json::Tree tree;
    const json::Node slice = object->parse(tree);
    if (slice["metadata"]["labels"][kServiceName].string() != service.name ||
        slice["addressType"].string() != family)
      return;
    for (const json::Node endpoint : slice["endpoints"]) {
      if (endpoint["conditions"]["ready"].boolean(true))
        nodes += join({endpoint["nodeName"].string(), "/"});
    }
  });
  return nodes;
}

// " 192.0.2.1 192.0.2.2 2001:db8::1": one family of the Service after the other.
std::string addresses_for(const Now& now, const api::Key& key, json::Node service) {
  const bool local = service["spec"]["externalTrafficPolicy"].string() == "Local";
  std::string addresses;
  size_t count = 0;
  for (const std::string_view family : ip_families(service)) {
    const std::string with = local ? nodes_with_endpoints(now, key, family) : std::string();
    for (const auto& [name, node] : now.census.nodes()) {
      if (!node.balances || (local && with.find(join({"/", name, "/"})) == std::string::npos))
        continue;
      const std::optional<Ip> address = family == "IPv6" ? node.address6 : node.address;
      if (address && !address->is_any() && ++count <= kAddressesMax)
        addresses += join({" ", address->text()});
    }
  }
  return addresses;
}

// Why a Service has no address, if it has none.
struct Pending {
  std::string_view reason;
  std::string message;
};

Pending why_pending(json::Node service, std::string_view taken) {
  if (!taken.empty()) return {"PortUnavailable", join({"the Service requests ", taken})};
  if (service["spec"]["externalTrafficPolicy"].string() == "Local")
    return {"NoReadyEndpoints",
            "no ready node has a ready endpoint, which externalTrafficPolicy Local needs"};
  return {"NoReadyNodes",
          "no ready node that takes part in load balancers has an address of the Service's family"};
}

// Removes our condition from a Service that is no longer ours.
api::Plan release(const Parsed& service) {
  api::Plan plan;
  if (remove_service_condition(service.node, kNodesCondition))
    plan.calls.push_back(update_call(service, api::Subresource::kStatus));
  if (api::is_balanced_by_nodes(service.node))
    plan.notes.push_back({service.ref,
                          false,
                          "ManagedElsewhere",
                          "Another controller has set status.loadBalancer, so the nodes' addresses "
                          "are not assigned; clear that status to get them",
                          {}});
  return plan;
}

Result<api::Plan> plan_load_balancer(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kService, key.ns, key.name);
  if (!now.balances || !object || object->deleting() || !may_be_load_balancer(*object)) return plan;
  const Parsed service = parse(object);
  if (uses_pool(now, service.node)) return plan;
  if (!is_ours(now, service.node)) return release(service);
  const std::string taken = taken_by(now, service);
  const std::string addresses =
      taken.empty() ? addresses_for(now, key, service.node) : std::string();
  const std::string before = ingress_addresses(service.node);
  const Pending pending = why_pending(service.node, taken);
  const std::string_view reason = addresses.empty() ? pending.reason : "Assigned";
  const json::Node condition = api::find_condition(service.node["status"], kNodesCondition);
  const bool is_news = addresses != before || condition["reason"].string() != reason ||
                       condition["message"].string() != trim(addresses);
  if (!taken.empty() || (addresses.empty() && is_news))
    plan.notes.push_back({object,
                          true,
                          "SyncLoadBalancerFailed",
                          "Error syncing load balancer: " + pending.message,
                          {}});
  if (!is_news) return plan;
  warn_of_ignored_annotations(service, false, plan);
  if (!service.node["spec"]["loadBalancerIP"].string().empty())
    plan.notes.push_back({object,
                          true,
                          "LoadBalancerIPIgnored",
                          "spec.loadBalancerIP has no effect: the Service is served at the nodes' "
                          "addresses, not from "
                          "a load-balancer-pool",
                          {}});
  api::set_condition(
      service.node.object("status"),
      {kNodesCondition, addresses.empty() ? "False" : "True", reason, std::string(trim(addresses))},
      now.wall);
  set_ingress_addresses(service.node, addresses);
  if (addresses == before && addresses.empty()) {
    plan.calls.push_back(update_call(service, api::Subresource::kStatus));
    return plan;
  }
  plan.add(update_call(service, api::Subresource::kStatus),
           {object,
            false,
            "UpdatedLoadBalancer",
            join({"Updated LoadBalancer with new IPs:", addresses}),
            {}});
  return plan;
}

void wake_all(const api::State& state, Keys& keys) {
  keys.insert_group(state, api::related(api::Relation::kBalancer));
}

// What one lets go of is free for the others.
void wake_for_service(const News& change, const api::State& state, Keys& keys) {
  constexpr size_t kFewPorts = 16;
  if (may_be_load_balancer(*change.after)) wake_itself(change, state, keys);
  if (!change.before || !may_be_load_balancer(*change.before)) return;
  wake_itself(change, state, keys);
  for (const api::ObjectRef& service : {change.before, change.after}) {
    json::Tree tree;
    const json::Node ports = api::parse_part(*service, {"spec", "ports"}, tree);
    if (ports.size() > kFewPorts) return wake_all(state, keys);
    for (const json::Node port : ports)
      keys.insert_group(state, balancers_with(port));
  }
}

// Only what decides whether and where a node takes part.
void wake_for_node(const News& change, const api::State& state, Keys& keys) {
  const Census::Node before = Census::read_before(change);
  const Census::Node after = Census::read_after(change);
  const bool same = before.address == after.address && before.address6 == after.address6;
  if (before.balances != after.balances || (after.balances && !same) ||
      api::changes_wireguard_port(change))
    wake_all(state, keys);
}

void wake_for_slice(const News& change, const api::State&, Keys& keys) {
  json::Tree tree;
  keys.insert(
      {&api::kService, std::string(change.after->ns()),
       std::string(change.after->parse(tree)["metadata"]["labels"][kServiceName].string())});
}

constexpr Watch kWatches[] = {{&api::kService, wake_for_service},
                              {&api::kNode, wake_for_node},
                              {&api::kEndpointSlice, wake_for_slice}};

}  // namespace

const Controller kLoadBalancerController{"service-lb-controller", kWatches, plan_load_balancer,
                                         nullptr};

}  // namespace coracle::controllers
