// SPDX-License-Identifier: GPL-2.0-or-later
// A ClusterRole with an aggregationRule has the rules of the ClusterRoles that it selects (upstream
// pkg/controller/clusterroleaggregation).
#include <algorithm>
#include <set>

#include "api/relations.h"
#include "api/selector.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/rows.h"
#include "controllers/summary.h"

namespace coracle::controllers {

namespace {

// It is equal for equal rules, whatever the order of their members.
std::string identity_of(std::string_view rule) {
  std::string identity;
  for (const char* list : {"verbs", "apiGroups", "resources", "resourceNames", "nonResourceURLs"})
    identity += join({api::skim_value(rule, {list}), ","});
  return identity;
}

// A role can have thousands of rules, so they stay text.
std::vector<std::string_view> rules_of(const api::Object& role) {
  std::vector<std::string_view> rules;
  api::Skimmer skimmer(api::skim_value(role.text(), {"rules"}));
  while (skimmer.take(rules.empty() ? '[' : ',') && skimmer.rest().starts_with('{'))
    rules.push_back(skimmer.take_value());
  return rules;
}

std::vector<api::LabelSelector> selectors_of(const api::Object& role) {
  std::vector<api::LabelSelector> selectors;
  json::Tree tree;
  for (const json::Node selector :
       api::parse_part(role, {"aggregationRule", "clusterRoleSelectors"}, tree))
    selectors.push_back(api::LabelSelector::from_object(selector));
  return selectors;
}

bool is_selected(const std::vector<api::LabelSelector>& selectors, const api::Object& role) {
  json::Tree tree;
  const json::Node labels = api::parse_part(role, {"metadata", "labels"}, tree);
  return std::ranges::any_of(
      selectors, [&](const api::LabelSelector& selector) { return selector.matches(labels); });
}

Result<api::Plan> plan(const Now& now, const api::Key& key) {
  constexpr size_t kRulesBytesMax = size_t{1024} * 1024;
  api::Plan plan;
  const api::ObjectRef role = now.state.get(api::kClusterRole, {}, key.name);
  if (!role || role->deleting()) return plan;
  const std::vector<api::LabelSelector> selectors = selectors_of(*role);
  if (selectors.empty()) return plan;
  const std::vector<std::string_view> present = rules_of(*role);
  std::set<std::string> known;
  std::string rules;
  bool is_same = true;
  bool is_cut = false;
  api::for_each(now.state, api::kClusterRole, {}, [&](const api::ObjectRef& other) {
    if (is_cut || other->name() == key.name || !is_selected(selectors, *other)) return;
    for (const std::string_view rule : rules_of(*other)) {
      std::string identity = identity_of(rule);
      if (known.contains(identity)) continue;
      is_cut = rules.size() + rule.size() > kRulesBytesMax;
      if (is_cut) return;
      is_same = is_same && known.size() < present.size() &&
                identity_of(present[known.size()]) == identity;
      known.insert(std::move(identity));
      rules += join({rules.empty() ? "" : ",", rule});
    }
  });
  if (is_cut) {
    plan.notes.push_back({reference_to(*role), true, "TooManyRules",
                          "Some rules are left out: the limit for aggregated rules is 1 MiB"});
  }
  if (is_same && known.size() == present.size()) return plan;
  plan.calls.push_back(merge_patch_call({role, {}, {}}, join({R"({"rules":[)", rules, "]}"})));
  return plan;
}

void add_aggregated_roles(const api::State& state, Keys& keys) {
  keys.insert_group(state, api::related(api::Relation::kAggregatingRole));
}

void wake(const News&, const api::State& state, Keys& keys) {
  add_aggregated_roles(state, keys);
}

constexpr Watch kWatches[] = {{&api::kClusterRole, wake}};

}  // namespace

const Controller kClusterRoleAggregationController{"clusterrole-aggregation-controller", kWatches,
                                                   plan, add_aggregated_roles};

}  // namespace coracle::controllers
