// SPDX-License-Identifier: GPL-2.0-or-later
// Gives LoadBalancer Services addresses from load-balancer-pool, one for each family; the nodes
// announce them (proxy/vip). All Services have one key, so no two plans can choose the same
// address. An address that is given up is free only in the next plan, when that write has
// succeeded.
#include <algorithm>

#include "api/conditions.h"
#include "api/network/address_pool.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/network/load_balancer_status.h"
#include "controllers/network/service_endpoints.h"
#include "controllers/owners.h"
#include "controllers/rows.h"

namespace coracle::controllers {

namespace {

class PoolAllocator {
 public:
  explicit PoolAllocator(const Now& now);
  api::Plan plan();

 private:
  struct Outcome {
    std::string addresses;  // " 192.0.2.1 2001:db8::1"
    std::string problem;    // why it has none
  };
  void read_service(const api::ObjectRef& object);
  void use(const Ip& address, std::string user);
  Result<Ip> choose(const Parsed& service, bool is_ip6, const std::optional<Ip>& requested);
  Outcome allocate(const Parsed& service);
  void write_status(const Parsed& service, const Outcome& outcome, api::Plan& plan) const;

  const Now& now_;
  std::vector<api::ObjectRef> services_;
  std::map<Ip, std::string> users_;  // "Service d/web", "Node gw1"
  std::set<Ip> unavailable_;         // those, and the ones that Services ask for
};

std::string service_title(const api::Object& service) {
  return join({"Service ", service.ns(), "/", service.name()});
}

PoolAllocator::PoolAllocator(const Now& now) : now_(now) {
  for (const auto& [name, node] : now.census.nodes()) {
    use(node.address, "Node " + name);
    if (node.address6) use(*node.address6, "Node " + name);
  }
  std::vector<api::ObjectRef> with_external_ips;
  api::for_each(now.state, api::kService, {}, [&](const api::ObjectRef& object) {
    if (may_be_load_balancer(*object)) read_service(object);
    if (contains(object->text(), "\"externalIPs\"")) with_external_ips.push_back(object);
  });
  for (const api::ObjectRef& object : with_external_ips) {
    json::Tree tree;
    for (const json::Node text : object->parse(tree)["spec"]["externalIPs"]) {
      if (const auto address = parse_ip(text.string())) use(*address, service_title(*object));
    }
  }
}

void PoolAllocator::read_service(const api::ObjectRef& object) {
  json::Tree tree;
  const json::Node service = object->parse(tree);
  for (const json::Node ingress : service["status"]["loadBalancer"]["ingress"]) {
    if (const auto address = parse_ip(ingress["ip"].string()))
      use(*address, service_title(*object));
  }
  if (const auto requested = parse_ip(service["spec"]["loadBalancerIP"].string()))
    unavailable_.insert(*requested);
  if (!object->deleting()) services_.push_back(object);
}

// Of two users the first keeps it.
void PoolAllocator::use(const Ip& address, std::string user) {
  users_.emplace(address, std::move(user));
  unavailable_.insert(address);
}

// A Service keeps what it has, even if the pool no longer contains it.
Result<Ip> PoolAllocator::choose(const Parsed& service,
                                 bool is_ip6,
                                 const std::optional<Ip>& requested) {
  const std::string title = service_title(*service.ref);
  for (const Ip& own : api::pool_addresses(service.node)) {
    if (own.is_ip6() == is_ip6 && own == requested.value_or(own) && users_[own] == title)
      return own;
  }
  const std::string_view family = is_ip6 ? "IPv6" : "IPv4";
  if (!requested) {
    if (const std::optional<Ip> free = now_.pool->first_free(is_ip6, unavailable_)) return *free;
    return fail(Code::kUnavailable, join({"load-balancer-pool has no free ", family, " address"}));
  }
  if (!now_.pool->contains(*requested))
    return fail(Code::kBadRequest,
                join({"loadBalancerIP ", requested->text(), " is not in load-balancer-pool"}));
  if (const auto user = users_.find(*requested); user != users_.end() && user->second != title)
    return fail(Code::kConflict,
                join({"loadBalancerIP ", requested->text(), " is used by ", user->second}));
  return *requested;
}

// One family suffices, unless the other is that of loadBalancerIP.
PoolAllocator::Outcome PoolAllocator::allocate(const Parsed& service) {
  const std::string_view text = service.node["spec"]["loadBalancerIP"].string();
  const std::optional<Ip> requested = parse_ip(text);
  const auto families = ip_families(service.node);
  if (!text.empty() && (!requested || std::ranges::count(families, ip_family(text)) == 0))
    return {{},
            join({"loadBalancerIP \"", text, "\" is not an address of the Service's families"})};
  std::vector<Ip> chosen;
  Outcome outcome;
  for (const std::string_view family : families) {
    const bool is_ip6 = family == "IPv6";
    const bool is_requested = requested && requested->is_ip6() == is_ip6;
    const Result<Ip> address = choose(service, is_ip6, is_requested ? requested : std::nullopt);
    if (!address && is_requested) return {{}, address.error().message};
    if (address) chosen.push_back(*address);
    if (!address && outcome.problem.empty()) outcome.problem = address.error().message;
  }
  for (const Ip& address : chosen) {
    use(address, service_title(*service.ref));
    outcome.addresses += join({" ", address.text()});
  }
  return outcome;
}

void PoolAllocator::write_status(const Parsed& service,
                                 const Outcome& outcome,
                                 api::Plan& plan) const {
  const bool is_pending = outcome.addresses.empty();
  const std::string message(is_pending ? outcome.problem : trim(outcome.addresses));
  const json::Node condition = api::find_condition(service.node["status"], api::kPoolCondition);
  const bool had_nodes = remove_service_condition(service.node, kNodesCondition);
  if (!had_nodes && outcome.addresses == ingress_addresses(service.node) &&
      condition["message"].string() == message)
    return;
  api::set_condition(service.node.object("status"),
                     {api::kPoolCondition, is_pending ? "False" : "True",
                      is_pending ? "Pending" : "Assigned", message},
                     now_.wall);
  set_ingress_addresses(service.node, outcome.addresses);
  plan.add(
      update_call(service, api::Subresource::kStatus),
      {service.ref,
       is_pending,
       is_pending ? "SyncLoadBalancerFailed" : "UpdatedLoadBalancer",
       join({is_pending ? "Error syncing load balancer: " : "Updated LoadBalancer with new IPs: ",
             message}),
       {}});
}

api::Plan PoolAllocator::plan() {
  api::Plan plan;
  for (const api::ObjectRef& object : services_) {
    const Parsed service = parse(object);
    if (uses_pool(now_, service.node)) {
      if (now_.pool != nullptr) write_status(service, allocate(service), plan);
    } else if (remove_service_condition(service.node, api::kPoolCondition)) {
      plan.calls.push_back(update_call(service, api::Subresource::kStatus));
    }
  }
  return plan;
}

// With `load-balancer: none` it only removes its condition, which ends the announcements.
Result<api::Plan> plan_pool(const Now& now, const api::Key&) {
  return PoolAllocator(now).plan();
}

void wake_pool(const News& change, const api::State&, Keys& keys) {
  if (may_be_load_balancer(*change.after) ||
      (change.before && (may_be_load_balancer(*change.before) ||
                         contains(change.before->text(), "\"externalIPs\""))))
    keys.insert({&api::kService, {}, "pool"});
}

constexpr Watch kPoolWatches[] = {{&api::kService, wake_pool}};

}  // namespace

const Controller kLoadBalancerPoolController{"service-lb-pool-controller", kPoolWatches, plan_pool,
                                             nullptr};

}  // namespace coracle::controllers
