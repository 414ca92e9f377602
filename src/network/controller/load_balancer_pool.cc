// SPDX-License-Identifier: GPL-2.0-or-later
// Gives LoadBalancer Services addresses from load-balancer-pool, one for each family; the nodes
// announce them (proxy/vip). All Services have one key, so no two plans can choose the same
// address. An address that is given up is free only in the next plan, when that write has
// succeeded. Services with the same allow-shared-ip can have one address.
#include <algorithm>
#include <set>

#include "api/conditions.h"
#include "api/network/address_pool.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/owners.h"
#include "network/api/balancer_annotations.h"
#include "network/controller/address_users.h"
#include "network/controller/load_balancer_status.h"
#include "network/controller/rows.h"
#include "network/controller/service_endpoints.h"

namespace coracle::controllers {

namespace {

constexpr size_t kPoolAddressesMax = 2;  // of one Service

class PoolAllocator {
 public:
  explicit PoolAllocator(const Now& now);
  api::Plan plan();

 private:
  struct Outcome {
    std::string addresses;  // " 192.0.2.1 2001:db8::1"
    std::string problem;    // why it has none, or not the one that it asks for
  };
  struct Balancer {
    api::ObjectRef object;
    AddressUsers::Id user;
  };
  bool read_balancer(const api::ObjectRef& object);
  void read_address_lists(const api::Object& object);
  std::optional<Ip> first_free(bool is_ip6);
  Result<Ip> choose(json::Node service, const AddressUser& user, bool is_ip6, const Ip* requested);
  Outcome assign(json::Node service, AddressUsers::Id user, const std::vector<Ip>& requested);
  Outcome allocate(json::Node service, AddressUsers::Id user);
  void write_status(const Parsed& service, const Outcome& outcome, api::Plan& plan) const;

  const Now& now_;
  std::vector<Balancer> balancers_;
  AddressUsers users_;
  std::set<Ip> requested_;
  // For IPv4 and IPv6. No address becomes free during a plan, so each is passed only once.
  std::optional<api::AddressPool::Cursor> cursors_[2];
};

std::string service_title(const api::Object& service) {
  return join({"Service ", service.ns(), "/", service.name()});
}

PoolAllocator::PoolAllocator(const Now& now) : now_(now) {
  for (const auto& [name, node] : now.census.nodes()) {
    const AddressUsers::Id user = users_.add_user({"Node " + name, {}, 0});
    users_.assign(node.address, user);
    if (node.address6) users_.assign(*node.address6, user);
  }
  std::vector<api::Key> with_lists;  // Their texts together may take 10 MiB.
  api::for_each(now.state, api::kService, {}, [&](const api::ObjectRef& object) {
    const bool has_long_status = may_be_load_balancer(*object) && read_balancer(object);
    if (now.pool != nullptr && (has_long_status || contains(object->text(), "\"externalIPs\"")))
      with_lists.push_back(
          {&api::kService, std::string(object->ns()), std::string(object->name())});
  });
  for (const api::Key& key : with_lists) {
    if (const api::ObjectRef object = now.state.get(api::kService, key.ns, key.name))
      read_address_lists(*object);
  }
  users_.sort_listed();
}

// Returns whether its status is too long to be from the pool, and is left to read_address_lists().
bool PoolAllocator::read_balancer(const api::ObjectRef& object) {
  json::Tree tree;
  const json::Node service = object->parse(tree);
  const AddressUsers::Id user =
      users_.add_user({service_title(*object), api::AddressSharing(service), object->version()});
  if (!object->deleting()) balancers_.push_back({object, user});
  if (const Result<std::vector<Ip>> requested = api::requested_addresses(service))
    requested_.insert(requested->begin(), requested->end());

  const json::Node ingresses = service["status"]["loadBalancer"]["ingress"];
  if (ingresses.size() > kPoolAddressesMax) return true;
  const bool can_share = api::pool_addresses(service).size() == ingresses.size();
  const AddressUsers::Id holder =
      can_share ? user : users_.add_user({service_title(*object), {}, object->version()});
  for (const json::Node ingress : ingresses) {
    if (const auto address = parse_ip(ingress["ip"].string())) users_.assign(*address, holder);
  }
  return false;
}

// Keeps only the addresses that a Service could get, or has kept from a former pool.
void PoolAllocator::read_address_lists(const api::Object& object) {
  const auto add = [&](json::Node text, AddressUsers::Id user) {
    const std::optional<Ip> address = parse_ip(text.string());
    if (address && (now_.pool->contains(*address) || users_.is_assigned(*address)))
      users_.add_listed(*address, user);
  };
  json::Tree tree;
  const json::Node service = object.parse(tree);
  const json::Node ingresses = service["status"]["loadBalancer"]["ingress"];
  if (ingresses.size() > kPoolAddressesMax) {
    const AddressUsers::Id holder = users_.add_user({service_title(object), {}, object.version()});
    for (const json::Node ingress : ingresses)
      add(ingress["ip"], holder);
  }
  const AddressUsers::Id user = users_.add_user({service_title(object)});
  for (const json::Node text : service["spec"]["externalIPs"])
    add(text, user);
}

std::optional<Ip> PoolAllocator::first_free(bool is_ip6) {
  std::optional<api::AddressPool::Cursor>& slot = cursors_[is_ip6 ? 1 : 0];
  api::AddressPool::Cursor& cursor = slot ? *slot : slot.emplace(*now_.pool, is_ip6);
  for (; const std::optional<Ip> address = cursor.address(); cursor.advance()) {
    if (!users_.is_used(*address) && !requested_.contains(*address)) return address;
  }
  return std::nullopt;
}

// A Service keeps what it has, even if the pool no longer contains it. When two can no longer share
// an address, the one that was changed gives it up.
Result<Ip> PoolAllocator::choose(json::Node service,
                                 const AddressUser& user,
                                 bool is_ip6,
                                 const Ip* requested) {
  for (const Ip& own : api::pool_addresses(service)) {
    if (own.is_ip6() == is_ip6 && (requested == nullptr || own == *requested) &&
        users_.find_conflict(own, user, user.version) == nullptr)
      return own;
  }
  if (requested == nullptr) {
    if (const auto shared = users_.find_shareable(user, *now_.pool, is_ip6)) return *shared;
    if (const std::optional<Ip> free = first_free(is_ip6)) return *free;
    return fail(Code::kUnavailable,
                join({"load-balancer-pool has no free ", is_ip6 ? "IPv6" : "IPv4", " address"}));
  }
  if (!now_.pool->contains(*requested))
    return fail(Code::kBadRequest,
                join({"loadBalancerIP ", requested->text(), " is not in load-balancer-pool"}));
  const AddressUser* other = users_.find_conflict(*requested, user);
  if (other == nullptr) return *requested;
  std::string message = join({"loadBalancerIP ", requested->text(), " is used by ", other->title});
  if (user.sharing.is_wanted()) message += join({": ", user.sharing.obstacle(other->sharing)});
  if (!user.sharing.is_wanted() && !service["spec"]["loadBalancerIP"])
    message += "; see the annotation metallb.io/allow-shared-ip";
  return fail(Code::kConflict, std::move(message));
}

// One family suffices, unless the Service asks for an address of the other.
PoolAllocator::Outcome PoolAllocator::assign(json::Node service,
                                             AddressUsers::Id user,
                                             const std::vector<Ip>& requested) {
  std::vector<Ip> chosen;
  Outcome outcome;
  for (const std::string_view family : ip_families(service)) {
    const bool is_ip6 = family == "IPv6";
    const auto fixed = std::ranges::find(requested, is_ip6, &Ip::is_ip6);
    const bool is_fixed = fixed != requested.end();
    const Result<Ip> address =
        choose(service, users_.user(user), is_ip6, is_fixed ? &*fixed : nullptr);
    if (!address && is_fixed) return {{}, address.error().message};
    if (address) chosen.push_back(*address);
    if (!address && outcome.problem.empty()) outcome.problem = address.error().message;
  }
  for (const Ip& address : chosen) {
    users_.assign(address, user);
    outcome.addresses += join({" ", address.text()});
    outcome.problem.clear();
  }
  return outcome;
}

PoolAllocator::Outcome PoolAllocator::allocate(json::Node service, AddressUsers::Id user) {
  const Result<std::vector<Ip>> requested = api::requested_addresses(service);
  Outcome outcome =
      requested ? assign(service, user, *requested) : Outcome{{}, requested.error().message};
  if (!outcome.addresses.empty()) return outcome;
  // Earlier releases ignored the annotations, so one that cannot be met takes no address away.
  const std::vector<Ip> own = api::pool_addresses(service);
  const std::string_view fixed = service["spec"]["loadBalancerIP"].string();
  if (!own.empty() &&
      (fixed.empty() || std::ranges::count(own, parse_ip(fixed).value_or(Ip())) > 0))
    outcome.addresses = assign(service, user, own).addresses;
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
  for (const auto& [object, user] : balancers_) {
    const Parsed service = parse(object);
    if (uses_pool(now_, service.node)) {
      if (now_.pool != nullptr) write_status(service, allocate(service.node, user), plan);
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
