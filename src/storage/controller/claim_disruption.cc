// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/controller/claim_disruption.h"

#include <set>

#include "api/conditions.h"
#include "api/selector.h"
#include "base/bytes.h"

namespace coracle::controllers {
namespace {

// As the eviction subresource decides.
bool counts_as_disruption(json::Node pod, json::Node budget) {
  if (api::is_condition_true(pod["status"], "Ready")) return true;
  const int64_t desired = budget["status"]["desiredHealthy"].integer();
  return budget["spec"]["unhealthyPodEvictionPolicy"].string() != "AlwaysAllow" &&
         (desired == 0 || budget["status"]["currentHealthy"].integer() < desired);
}

}  // namespace

std::string disruption_obstacle(const api::State& state, std::span<const api::ObjectRef> pods) {
  std::string obstacle;
  if (pods.empty()) return obstacle;
  std::set<std::string_view> covered;
  api::for_each(state, api::kPodDisruptionBudget, pods[0]->ns(), [&](const api::ObjectRef& object) {
    json::Tree budget_tree;
    const json::Node budget = object->parse(budget_tree);
    const api::LabelSelector selector = api::LabelSelector::from_object(budget["spec"]["selector"]);
    int64_t allowed = budget["status"]["disruptionsAllowed"].integer();
    for (size_t i = 0; i < pods.size() && obstacle.empty(); ++i) {
      json::Tree tree;
      const json::Node pod = pods[i]->parse(tree);
      if (pod["status"]["phase"].string() == "Pending" ||
          !selector.matches(pod["metadata"]["labels"]))
        continue;
      if (!covered.insert(pods[i]->name()).second)
        obstacle = join({"Pod ", pods[i]->name(), " cannot be evicted, because it has a second ",
                         "disruption budget, ", object->name()});
      else if (counts_as_disruption(pod, budget) && --allowed < 0)
        obstacle = join({"the disruption budget ", object->name(), " does not allow evicting Pod ",
                         pods[i]->name()});
    }
  });
  return obstacle;
}

}  // namespace coracle::controllers
