// SPDX-License-Identifier: GPL-2.0-or-later
// Checks added ServiceCIDRs, and keeps one that is being deleted until no Service depends on it
// (upstream pkg/controller/servicecidrs). The ServiceCIDR "kubernetes" is the API server's.
#include <algorithm>

#include "api/conditions.h"
#include "api/network/service_ranges.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "network/api/added_pod_ranges.h"
#include "network/controller/rows.h"

namespace coracle::controllers {

namespace {

constexpr std::string_view kRangeFinalizer = "networking.k8s.io/service-cidr-finalizer";

std::vector<Ip> service_addresses_in(const Now& now, const std::vector<Cidr>& ranges) {
  std::vector<Ip> found;
  api::for_each(now.state, api::kService, {}, [&](const api::ObjectRef& service) {
    json::Tree tree;
    for (const json::Node each : api::parse_part(*service, {"spec", "clusterIPs"}, tree)) {
      if (const std::optional<Ip> address = parse_ip(each.string());
          address && api::is_within(ranges, *address))
        found.push_back(*address);
    }
  });
  return found;
}

// Whether a Service has an address that no other range would hold.
bool is_needed(const Now& now, const Parsed& range) {
  const std::vector<Cidr> own = api::service_cidr_ranges(range.node);
  const std::vector<Ip> used = service_addresses_in(now, own);
  if (used.empty()) return false;
  std::vector<Cidr> others;
  api::for_each(now.state, api::kServiceCIDR, {}, [&](const api::ObjectRef& object) {
    const Parsed other = parse(object);
    if (object->deleting() || !api::is_condition_true(other.node["status"], "Ready")) return;
    for (const Cidr& each : api::service_cidr_ranges(other.node))
      others.push_back(each);
  });
  return std::ranges::any_of(used,
                             [&](const Ip& address) { return !api::is_within(others, address); });
}

std::string node_inside(const Now& now, const std::vector<Cidr>& ranges) {
  std::string found;
  api::for_each(now.state, api::kNode, {}, [&](const api::ObjectRef& object) {
    const Parsed node = parse(object);
    for (const json::Node each : node.node["status"]["addresses"]) {
      const std::optional<Ip> address = parse_ip(each["address"].string());
      if (found.empty() && address && api::is_within(ranges, *address))
        found =
            join({"the range holds the address ", address->text(), " of node ", object->name()});
    }
  });
  return found;
}

api::ConditionValue readiness_of(const Now& now, const Parsed& range) {
  const std::vector<Cidr> ranges = api::service_cidr_ranges(range.node);
  const Networks pods = parse_networks(now.pod_cidr).value_or(Networks{});
  for (const Cidr& each : ranges) {
    if (std::string problem =
            api::service_range_problem(each, pods, api::added_pod_ranges(now.state));
        !problem.empty())
      return {"Ready", "False", api::kInvalidServiceRange, std::move(problem)};
  }
  if (!pods.six && std::ranges::all_of(ranges, &Cidr::is_ip6))
    return {"Ready", "False", api::kInvalidServiceRange, "IPv6 is not configured on this cluster"};
  if (pods.is_ip6_only() && std::ranges::none_of(ranges, &Cidr::is_ip6))
    return {"Ready", "False", api::kInvalidServiceRange, "IPv4 is not configured on this cluster"};
  if (range.ref->deleting())
    return {"Ready", "False", "Terminating",
            "There are still IPAddresses referencing the ServiceCIDR, please remove them or create "
            "a new ServiceCIDR"};
  if (std::string overlap = node_inside(now, ranges); !overlap.empty())
    return {"Ready", "False", "RangeOverlap", std::move(overlap)};
  return {"Ready", "True", "Ready", "Kubernetes Service CIDR is ready"};
}

Result<api::Plan> plan_service_cidr(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef found = now.state.get(api::kServiceCIDR, {}, key.name);
  if (!found || key.name == api::kDefaultServiceCidr) return plan;
  const Parsed range = parse(found);
  const bool is_protected = has_finalizer(range.node, kRangeFinalizer);
  const bool needs_protection = !found->deleting() || (is_protected && is_needed(now, range));
  if (is_protected != needs_protection) {
    if (needs_protection)
      range.node["metadata"].array("finalizers").append(kRangeFinalizer);
    else
      remove_finalizer(range.node, kRangeFinalizer);
    plan.calls.push_back(update_call(range));
    return plan;
  }
  if (!is_protected) return plan;
  const std::string before = json::write(range.node.object("status"));
  api::set_condition(range.node["status"], readiness_of(now, range), now.wall);
  if (json::write(range.node["status"]) != before)
    plan.calls.push_back(update_call(range, api::Subresource::kStatus));
  return plan;
}

void wake_added_ranges(const api::State& state, Keys& keys, bool only_deleting) {
  api::for_each(state, api::kServiceCIDR, {}, [&](const api::ObjectRef& range) {
    if (range->name() != api::kDefaultServiceCidr && (range->deleting() || !only_deleting))
      keys.insert({&api::kServiceCIDR, {}, std::string(range->name())});
  });
}

// The default one has the added Pod ranges. Any other may cover the Services of one that is
// deleted.
void wake_by_range(const News& change, const api::State& state, Keys& keys) {
  const bool is_default = change.after->name() == api::kDefaultServiceCidr;
  if (!is_default) wake_itself(change, state, keys);
  if (is_default || !change.after->deleting()) wake_added_ranges(state, keys, !is_default);
}

bool differs_at(const News& change, std::initializer_list<std::string_view> path) {
  return api::skim_value(change.before->text(), path) !=
         api::skim_value(change.after->text(), path);
}

void wake_by_service(const News& change, const api::State& state, Keys& keys) {
  const bool releases = change.type == api::ChangeType::kDeleted ||
                        (change.before && differs_at(change, {"spec", "clusterIPs"}));
  if (releases) wake_added_ranges(state, keys, true);
}

void wake_by_node(const News& change, const api::State& state, Keys& keys) {
  if (change.type != api::ChangeType::kModified || differs_at(change, {"status", "addresses"}))
    wake_added_ranges(state, keys, false);
}

constexpr Watch kRangeWatches[] = {{&api::kServiceCIDR, wake_by_range},
                                   {&api::kService, wake_by_service},
                                   {&api::kNode, wake_by_node}};

}  // namespace

const Controller kServiceCidrController{"service-cidr-controller", kRangeWatches, plan_service_cidr,
                                        nullptr};

}  // namespace coracle::controllers
