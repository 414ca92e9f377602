// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/network_claims.h"

#include <set>

#include "api/network/address_pool.h"
#include "api/network/node_addresses.h"
#include "api/network/service_ranges.h"
#include "api/pod_cidrs.h"
#include "api/relations.h"
#include "apiserver/resources/node_ranges.h"
#include "apiserver/server.h"
#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/search.h"
#include "network/api/added_pod_ranges.h"
#include "network/api/balancer_annotations.h"

namespace coracle::apiserver {

namespace {

// Two ranges of the usual size overlap only if they are equal, so many can be claimed at once. One
// of another size conflicts with every concurrent claim.
void claim_range(const Cidr& range, uint64_t since, std::vector<store::Claim>& claims) {
  const bool is_usual = range.prefix == (range.is_ip6() ? api::kNodePrefix6 : api::kNodePrefix);
  claims.push_back({join({"podCIDR/", range.text()}), 1, 1, since});
  claims.push_back({"podCIDR/any", 1, is_usual ? INT64_MAX : 1, since});
  claims.push_back({"podCIDR/unusual", is_usual ? 0 : 1, is_usual ? 0 : 1, since});
}

// A node may remember, and the allocator may just have chosen, a part of a range that was removed.
// As upstream, an administrator may set any range.
std::string claim_added_ranges(Parts& parts, Request& request, const std::vector<Cidr>& wanted) {
  const Networks configured = parse_networks(parts.options.pod_cidr).value_or(Networks());
  for (const Cidr& range : wanted) {
    if (!configured.of_family(range.is_ip6()) || configured.around(range.address)) continue;
    if (api::is_within(api::added_pod_ranges(parts.store), range)) {
      request.claims.push_back({api::storage_key(api::kServiceCIDR, {}, api::kDefaultServiceCidr),
                                0, 0, parts.store.delivered_version()});
    } else if (!request.user.node().empty() ||
               request.user.name == "system:kube-controller-manager") {
      return join({range.text(), " is outside the cluster's Pod ranges"});
    }
  }
  return {};
}

std::vector<Ip> ingress_ips(json::Node service) {
  std::vector<Ip> all;
  for (const json::Node ingress : service["status"]["loadBalancer"]["ingress"]) {
    if (const std::optional<Ip> address = parse_ip(ingress["ip"].string())) all.push_back(*address);
  }
  return all;
}

}  // namespace

Result<> claim_pod_networks(Parts& parts, Request& request) {
  const std::vector<Cidr> wanted = api::pod_ranges(request.object["spec"]);
  if (wanted.empty() || wanted == api::pod_ranges(request.old["spec"])) return {};
  for (const Cidr& range : wanted)
    claim_range(range, parts.store.delivered_version(), request.claims);
  std::string problem = parts.node_ranges.find_conflict(request.name, wanted);
  if (problem.empty()) problem = claim_added_ranges(parts, request, wanted);
  if (problem.empty()) return {};
  return with_reason(conflict("nodes", request.name, problem), api::kRangeTaken);
}

// An address is exclusive if it lies in the pool, or if a Service got it from an earlier pool.
// Other addresses, such as those of nodes, may be shared, as may those of Services that agree to.
Result<> claim_pool_addresses(Parts& parts, Request& request) {
  const auto as_set = [](const std::vector<Ip>& list) {
    return std::set(list.begin(), list.end());
  };
  const std::set<Ip> pooled = as_set(api::pool_addresses(request.object));
  const std::set<Ip> pooled_before = as_set(api::pool_addresses(request.old));
  const std::set<Ip> before = as_set(ingress_ips(request.old));
  std::set<Ip> gained;
  std::set<Ip> exclusive;
  for (const Ip& address : ingress_ips(request.object)) {
    const bool is_pooled = pooled.contains(address);
    if ((is_pooled ? pooled_before : before).contains(address)) continue;
    gained.insert(address);
    if (parts.options.pool.contains(address) && !api::is_node_address(parts.store, address))
      exclusive.insert(address);
    const int64_t amount = is_pooled || exclusive.contains(address) ? 1 : 0;
    request.claims.push_back(
        {join({"poolAddress/", address.text()}), amount, amount, parts.store.version()});
  }
  if (gained.empty()) return {};
  const api::AddressSharing sharing(request.object);
  std::string problem;
  const auto check = [&](const api::ObjectRef& other) {
    if (other->ns() == request.ns && other->name() == request.name) return;
    json::Tree tree;
    const json::Node service = other->parse(tree);
    if (sharing.is_wanted() && sharing.obstacle(api::AddressSharing(service)).empty()) return;
    for (const Ip& address : api::pool_addresses(service)) {
      if (gained.contains(address)) problem = address.text();
    }
    for (const Ip& address : ingress_ips(service)) {
      if (exclusive.contains(address)) problem = address.text();
    }
  };
  for (const Ip& address : gained) {
    const api::Relation relation =
        exclusive.contains(address) ? api::Relation::kIngressHolder : api::Relation::kPoolHolder;
    api::for_each_related(parts.store, api::related(relation, {address.text()}), check);
  }
  if (problem.empty()) return {};
  return conflict("services", request.name,
                  join({problem, " is the pool address of another Service"}));
}

}  // namespace coracle::apiserver
