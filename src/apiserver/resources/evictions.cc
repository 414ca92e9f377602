// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/evictions.h"

#include <algorithm>
#include <set>
#include <vector>

#include "api/conditions.h"
#include "api/guards.h"
#include "api/pod/pod_phase.h"
#include "api/relations.h"
#include "api/selector.h"
#include "base/bytes.h"

namespace coracle::apiserver {

namespace {

// A pod that does no work yet or any more is no loss.
bool is_no_loss(const api::Object& pod, json::Node node) {
  return pod.deleting() || api::has_ended(node) || node["status"]["phase"].string() == "Pending";
}

Error refusal(std::string cause) {
  Error error = fail(Code::kTooManyRequests,
                     "Cannot evict pod as it would violate the pod's disruption budget.");
  error.causes.push_back({"DisruptionBudget", std::move(cause), {}});
  return error;
}

Result<std::vector<api::ObjectRef>> budgets_of(const api::State& state,
                                               const api::Object& pod,
                                               json::Node node) {
  std::vector<api::ObjectRef> found;
  const Result<> read = api::for_each_guard(
      state, api::kPodDisruptionBudget, pod.ns(), [&](const api::ObjectRef& budget) {
        json::Tree tree;
        const json::Node selector = budget->parse(tree)["spec"]["selector"];
        if (api::LabelSelector::selects(selector, node["metadata"]["labels"]))
          found.push_back(budget);
      });
  if (read) return found;
  Error error = refusal(read.error().message);
  error.message += join({" The ", read.error().message, "."});
  return error;
}

// As the budget's controller counts them.
int64_t count_healthy(const api::State& state, std::string_view ns, json::Node budget) {
  const api::LabelSelector selector = api::LabelSelector::from_object(budget["spec"]["selector"]);
  std::set<std::string> healthy;
  const auto count = [&](const api::ObjectRef& object) {
    if (object->ns() != ns || object->deleting() ||
        budget["status"]["disruptedPods"][object->name()])
      return;
    json::Tree tree;
    const json::Node pod = object->parse(tree);
    if (selector.matches(pod["metadata"]["labels"]) &&
        api::is_condition_true(pod["status"], "Ready"))
      healthy.emplace(object->name());
  };
  for (const api::Related group :
       api::by_labels(state, api::Relation::kLabelledPod, api::kPod, ns, selector))
    api::for_each_related(state, group, count);
  return static_cast<int64_t>(healthy.size());
}

Result<store::Claim> claim_disruption(const api::State& state,
                                      const api::Object& budget,
                                      json::Node node) {
  const json::Node status = node["status"];
  if (status["observedGeneration"].integer() < node["metadata"]["generation"].integer()) {
    Error error = refusal(join(
        {"The disruption budget ", budget.name(), " is still being processed by the server."}));
    error.retry_after_s = 10;
    return error;
  }
  const int64_t counted = status["currentHealthy"].integer();
  const int64_t allowed = status["disruptionsAllowed"].integer();
  const int64_t healthy =
      allowed > 0 ? std::min(counted, count_healthy(state, budget.ns(), node)) : counted;
  const int64_t left = allowed - (counted - healthy);
  if (left > 0) return store::Claim{join({"disruption/", budget.uid()}), 1, left, state.version()};
  return refusal(join({"The disruption budget ", budget.name(), " needs ",
                       std::to_string(status["desiredHealthy"].integer()), " healthy pods and has ",
                       std::to_string(healthy), " currently"}));
}

}  // namespace

Result<> admit_eviction(const api::State& state,
                        const api::Object& pod,
                        std::vector<store::Claim>& claims) {
  json::Tree tree;
  const json::Node node = pod.parse(tree);
  if (is_no_loss(pod, node)) return {};
  const std::vector<api::ObjectRef> budgets = TRY(budgets_of(state, pod, node));
  if (budgets.empty()) return {};
  if (budgets.size() > 1) {
    return fail(Code::kInternal,
                "This pod has more than one PodDisruptionBudget, which the eviction subresource "
                "does not support.");
  }
  json::Tree budget_tree;
  const json::Node budget = budgets[0]->parse(budget_tree);
  if (!api::is_condition_true(node["status"], "Ready")) {
    // What is broken may go, if all that is needed works or the budget says so.
    const json::Node status = budget["status"];
    const int64_t desired = status["desiredHealthy"].integer();
    if (budget["spec"]["unhealthyPodEvictionPolicy"].string() == "AlwaysAllow") return {};
    if (desired > 0 && status["currentHealthy"].integer() >= desired) return {};
  }
  claims.push_back(TRY(claim_disruption(state, *budgets[0], budget)));
  return {};
}

}  // namespace coracle::apiserver
