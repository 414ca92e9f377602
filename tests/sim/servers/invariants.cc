// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/invariants.h"

#include <algorithm>
#include <map>
#include <set>

#include "api/conditions.h"
#include "base/bytes.h"

namespace coracle::sim {
namespace {

std::set<std::string> allocations_of(const api::Object& object) {
  json::Tree tree;
  const json::Node spec = object.parse(tree)["spec"];
  std::set<std::string> values;
  for (const json::Node address : spec["clusterIPs"])
    values.insert(join({"cluster IP ", address.string()}));
  for (const json::Node port : spec["ports"]) {
    if (port["nodePort"]) values.insert("node port " + std::to_string(port["nodePort"].integer()));
  }
  if (spec["podCIDR"]) values.insert(join({"node network ", spec["podCIDR"].string()}));
  return values;
}

std::string unique_allocations(const Ledger& ledger, const api::Change& change) {
  const api::Kind& kind = change.after->kind();
  if (&kind != &api::kService && &kind != &api::kNode) return {};
  std::map<std::string, std::string_view> owners;
  for (const api::ObjectRef& object : ledger.list(kind)) {
    for (const std::string& value : allocations_of(*object)) {
      const auto [owner, fresh] = owners.emplace(value, object->name());
      if (!fresh) return join({value, " belongs to ", owner->second, " and ", object->name()});
    }
  }
  return {};
}

std::string quota(const Ledger& ledger, const api::Change& change) {
  if (change.after->ns() != kQuotaNamespace) return {};
  return ledger.list(api::kSecret, kQuotaNamespace).size() > kQuotaSecrets
             ? "the quota of Secrets is exceeded"
             : "";
}

bool is_available(const api::ObjectRef& pod) {
  json::Tree tree;
  return pod && !pod->deleting() && api::is_condition_true(pod->parse(tree)["status"], "Ready");
}

std::string disruption_budget(const Ledger& ledger, const api::Change& change) {
  if (&change.after->kind() != &api::kPod || change.after->ns() != kBudgetNamespace) return {};
  const bool stays = change.type != api::ChangeType::kDeleted && is_available(change.after);
  if (stays || !is_available(change.before)) return {};
  const auto left = std::ranges::count_if(ledger.list(api::kPod, kBudgetNamespace), is_available);
  if (static_cast<size_t>(left) >= kBudgetMinAvailable) return {};
  return join({"the eviction of ", change.after->name(), " broke the disruption budget"});
}

std::string live_namespaces(const Ledger& ledger, const api::Change& change) {
  const api::Object& object = *change.after;
  if (change.type == api::ChangeType::kAdded && !object.ns().empty() &&
      !ledger.get(api::kNamespace, {}, object.ns()))
    return join({object.key(), " was created in a namespace that does not exist"});
  if (&object.kind() != &api::kNamespace || change.type != api::ChangeType::kDeleted) return {};
  for (const auto& [key, left] : ledger.objects()) {
    if (left->ns() == object.name()) return join({key, " outlives its namespace"});
  }
  return {};
}

}  // namespace

std::string check_invariants(const Ledger& ledger, const api::Change& change) {
  for (const auto invariant : {unique_allocations, quota, disruption_budget, live_namespaces}) {
    std::string violation = invariant(ledger, change);
    if (!violation.empty()) return violation;
  }
  return {};
}

}  // namespace coracle::sim
