// SPDX-License-Identifier: GPL-2.0-or-later
// Gives LoadBalancer Services addresses from load-balancer-pool, one for each family; the nodes
// announce them (proxy/vip). All Services have one key, so no two plans can choose the same
// address. An address that is given up is free only in the next plan, when that write has
// succeeded. Services with the same allow-shared-ip can have one address.
#include <algorithm>

#include "api/conditions.h"
#include "api/network/address_pool.h"
#include "api/network/balancer_annotations.h"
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
    std::string problem;    // why it has none, or not the one that it asks for
  };
  struct User {
    std::string title;  // "Service d/web", "Node gw1"
    api::AddressSharing sharing = {};
    uint64_t version = UINT64_MAX;  // of a Service that has the address in its status
  };
  void read_service(const api::ObjectRef& object);
  void use(const Ip& address, const User& user);
  const User* find_conflict(const Ip& address, const User& user, uint64_t before = 0) const;
  Result<Ip> choose(json::Node service, const User& user, bool is_ip6, const Ip* requested) const;
  Outcome assign(const Parsed& service, const std::vector<Ip>& requested);
  Outcome allocate(const Parsed& service);
  void write_status(const Parsed& service, const Outcome& outcome, api::Plan& plan) const;

  const Now& now_;
  std::vector<api::ObjectRef> services_;
  std::multimap<Ip, User> users_;
  std::set<Ip> unavailable_;  // those, and the ones that Services ask for
};

std::string service_title(const api::Object& service) {
  return join({"Service ", service.ns(), "/", service.name()});
}

PoolAllocator::PoolAllocator(const Now& now) : now_(now) {
  for (const auto& [name, node] : now.census.nodes()) {
    use(node.address, {"Node " + name, {}, 0});
    if (node.address6) use(*node.address6, {"Node " + name, {}, 0});
  }
  std::vector<api::ObjectRef> with_external_ips;
  api::for_each(now.state, api::kService, {}, [&](const api::ObjectRef& object) {
    if (may_be_load_balancer(*object)) read_service(object);
    if (contains(object->text(), "\"externalIPs\"")) with_external_ips.push_back(object);
  });
  for (const api::ObjectRef& object : with_external_ips) {
    json::Tree tree;
    for (const json::Node text : object->parse(tree)["spec"]["externalIPs"]) {
      if (const auto address = parse_ip(text.string())) use(*address, {service_title(*object)});
    }
  }
}

void PoolAllocator::read_service(const api::ObjectRef& object) {
  json::Tree tree;
  const json::Node service = object->parse(tree);
  const std::vector<Ip> pooled = api::pool_addresses(service);
  User user{service_title(*object), {}, object->version()};
  const json::Node ingresses = service["status"]["loadBalancer"]["ingress"];
  if (pooled.size() == ingresses.size() && pooled.size() <= 2)
    user.sharing = api::AddressSharing(service);
  for (const json::Node ingress : ingresses) {
    if (const auto address = parse_ip(ingress["ip"].string())) use(*address, user);
  }
  if (const Result<std::vector<Ip>> requested = api::requested_addresses(service)) {
    for (const Ip& address : *requested)
      unavailable_.insert(address);
  }
  if (!object->deleting()) services_.push_back(object);
}

void PoolAllocator::use(const Ip& address, const User& user) {
  users_.emplace(address, user);
  unavailable_.insert(address);
}

// With `before`, only those count that were last written before that version.
const PoolAllocator::User* PoolAllocator::find_conflict(const Ip& address,
                                                        const User& user,
                                                        uint64_t before) const {
  for (auto at = users_.lower_bound(address); at != users_.end() && at->first == address; ++at) {
    const User& other = at->second;
    if (other.title != user.title && (before == 0 || other.version < before) &&
        !user.sharing.obstacle(other.sharing).empty())
      return &other;
  }
  return nullptr;
}

// A Service keeps what it has, even if the pool no longer contains it. When two can no longer share
// an address, the one that was changed gives it up.
Result<Ip> PoolAllocator::choose(json::Node service,
                                 const User& user,
                                 bool is_ip6,
                                 const Ip* requested) const {
  for (const Ip& own : api::pool_addresses(service)) {
    if (own.is_ip6() == is_ip6 && (requested == nullptr || own == *requested) &&
        find_conflict(own, user, user.version) == nullptr)
      return own;
  }
  if (requested == nullptr) {
    for (auto at = users_.begin(); user.sharing.is_wanted() && at != users_.end();
         at = users_.upper_bound(at->first)) {
      const Ip& used = at->first;
      if (used.is_ip6() == is_ip6 && now_.pool->contains(used) &&
          find_conflict(used, user) == nullptr)
        return used;
    }
    if (const std::optional<Ip> free = now_.pool->first_free(is_ip6, unavailable_)) return *free;
    return fail(Code::kUnavailable,
                join({"load-balancer-pool has no free ", is_ip6 ? "IPv6" : "IPv4", " address"}));
  }
  if (!now_.pool->contains(*requested))
    return fail(Code::kBadRequest,
                join({"loadBalancerIP ", requested->text(), " is not in load-balancer-pool"}));
  const User* other = find_conflict(*requested, user);
  if (other == nullptr) return *requested;
  std::string message = join({"loadBalancerIP ", requested->text(), " is used by ", other->title});
  if (user.sharing.is_wanted()) message += join({": ", user.sharing.obstacle(other->sharing)});
  if (!user.sharing.is_wanted() && !service["spec"]["loadBalancerIP"])
    message += "; see the annotation metallb.io/allow-shared-ip";
  return fail(Code::kConflict, std::move(message));
}

// One family suffices, unless the Service asks for an address of the other.
PoolAllocator::Outcome PoolAllocator::assign(const Parsed& service,
                                             const std::vector<Ip>& requested) {
  const User user{service_title(*service.ref), api::AddressSharing(service.node),
                  service.ref->version()};
  std::vector<Ip> chosen;
  Outcome outcome;
  for (const std::string_view family : ip_families(service.node)) {
    const bool is_ip6 = family == "IPv6";
    const auto fixed = std::ranges::find(requested, is_ip6, &Ip::is_ip6);
    const bool is_fixed = fixed != requested.end();
    const Result<Ip> address = choose(service.node, user, is_ip6, is_fixed ? &*fixed : nullptr);
    if (!address && is_fixed) return {{}, address.error().message};
    if (address) chosen.push_back(*address);
    if (!address && outcome.problem.empty()) outcome.problem = address.error().message;
  }
  for (const Ip& address : chosen) {
    use(address, user);
    outcome.addresses += join({" ", address.text()});
    outcome.problem.clear();
  }
  return outcome;
}

PoolAllocator::Outcome PoolAllocator::allocate(const Parsed& service) {
  const Result<std::vector<Ip>> requested = api::requested_addresses(service.node);
  Outcome outcome =
      requested ? assign(service, *requested) : Outcome{{}, requested.error().message};
  if (!outcome.addresses.empty()) return outcome;
  // Earlier releases ignored the annotations, so one that cannot be met takes no address away.
  const std::vector<Ip> own = api::pool_addresses(service.node);
  const std::string_view fixed = service.node["spec"]["loadBalancerIP"].string();
  if (!own.empty() &&
      (fixed.empty() || std::ranges::count(own, parse_ip(fixed).value_or(Ip())) > 0))
    outcome.addresses = assign(service, own).addresses;
  return outcome;
}

void PoolAllocator::write_status(const Parsed& service,
                                 const Outcome& outcome,
                                 api::Plan& plan) const {
  const bool is_pending = outcome.addresses.empty();
  const std::string message(is_pending ? outcome.problem : trim(outcome.addresses));
  const bool has_failed = !outcome.problem.empty();
  const std::string_view reason = is_pending   ? "Pending"
                                  : has_failed ? "RequestNotMet"
                                               : "Assigned";
  const json::Node condition = api::find_condition(service.node["status"], api::kPoolCondition);
  const bool had_nodes = remove_service_condition(service.node, kNodesCondition);
  if (!had_nodes && outcome.addresses == ingress_addresses(service.node) &&
      condition["message"].string() == message && condition["reason"].string() == reason)
    return;
  warn_of_ignored_annotations(service, true, plan);
  api::set_condition(service.node.object("status"),
                     {api::kPoolCondition, is_pending ? "False" : "True", reason, message},
                     now_.wall);
  set_ingress_addresses(service.node, outcome.addresses);
  plan.add(update_call(service, api::Subresource::kStatus),
           {service.ref,
            has_failed,
            has_failed ? "SyncLoadBalancerFailed" : "UpdatedLoadBalancer",
            has_failed ? "Error syncing load balancer: " + outcome.problem
                       : "Updated LoadBalancer with new IPs: " + message,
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
