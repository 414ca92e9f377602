// SPDX-License-Identifier: GPL-2.0-or-later
// Pods leave nodes whose NoExecute taints they do not tolerate, at once or after tolerationSeconds
// (upstream pkg/controller/tainteviction). Time runs from when this leader saw the taint, by the
// monotonic clock: a wall clock that jumps evicts nobody.
#include <algorithm>
#include <utility>

#include "api/pod/node_terms.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/pods.h"
#include "controllers/rows.h"
#include "controllers/skim.h"
#include "controllers/summary.h"

namespace coracle::controllers {

namespace {

// How long the pod may still stay with this taint: nothing, some time, or as long as it likes.
struct Stay {
  bool for_ever = false;
  Duration left;
};

Stay stay_of(const Now& now, const Parsed& pod, json::Node taint) {
  bool tolerated = false;
  std::optional<int64_t> least;
  for (const json::Node toleration : pod.node["spec"]["tolerations"]) {
    if (!api::tolerates(toleration, taint)) continue;
    tolerated = true;
    if (const json::Node given = toleration["tolerationSeconds"])
      least = std::min(least.value_or(INT64_MAX), std::max<int64_t>(0, given.integer()));
  }
  if (!tolerated) return {};
  if (!least) return {true, {}};
  constexpr int64_t kSecondsMax = 100 * int64_t{365} * 86'400;
  // A pod may have come to a node that had the taint.
  const Duration since =
      std::min(now.ages.since_taint(pod.node["spec"]["nodeName"].string(), taint["key"].string()),
               now.ages.since(*pod.ref, pod.node["status"]["startTime"]));
  return {false, seconds(std::min(*least, kSecondsMax)) - since};
}

// Of all taints the shortest stay.
Stay stay_with(const Now& now, const Parsed& pod, json::Node taints) {
  Stay stay{true, {}};
  for (const json::Node taint : taints) {
    if (taint["effect"].string() != "NoExecute") continue;
    const Stay next = stay_of(now, pod, taint);
    if (next.for_ever) continue;
    if (stay.for_ever || next.left < stay.left) stay = next;
  }
  return stay;
}

api::Note tell(const Parsed& pod, std::string_view what) {
  return {reference_to(*pod.ref), false, "TaintManagerEviction",
          join({what, " Pod ", pod.ref->ns(), "/", pod.ref->name()})};
}

void evict(const Now& now, const Parsed& pod, api::Plan& plan) {
  disrupt(now, pod,
          {"DisruptionTarget", "True", "DeletionByTaintManager",
           "Taint manager: deleting due to NoExecute taint"},
          plan);
  plan.notes.push_back(tell(pod, "Marking for deletion"));
  plan.notes.back().call = plan.calls.size() - 1;
}

bool has_evicting_taints(const api::ObjectRef& node) {
  return node && contains(node->text(), "\"NoExecute\"");
}

// The Pods of a crowded node that it has not started take turns, a slice in each plan.
template <class F>
void for_some_surplus_pods(const Now& now, const api::Key& node, api::Plan& plan, F f) {
  constexpr size_t kSlicePods = 256;
  constexpr Duration kPauseBetweenSlices = milliseconds(100);
  constexpr Duration kPauseBetweenPasses = minutes(1);
  std::optional<api::Key>& last = now.memories->of(node).last_key;
  const std::optional<api::Key> after = std::exchange(last, std::nullopt);
  size_t seen = 0;
  api::for_each_related_key(now.state, api::related(api::Relation::kUnplacedPod, {node.name}),
                            after ? &*after : nullptr, [&](const api::Key& key) {
                              const api::ObjectRef pod = now.state.get(api::kPod, key.ns, key.name);
                              if (pod && api::node_of(*pod) == node.name) f(parse(pod));
                              if (++seen == kSlicePods) last = key;
                              return !last;
                            });
  if (after || last) look_again(plan, last ? kPauseBetweenSlices : kPauseBetweenPasses);
}

// The key is a Node.
Result<api::Plan> plan_eviction(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef node = now.state.get(api::kNode, {}, key.name);
  if (!node) return plan;
  json::Tree tree;
  const json::Node taints = node->parse(tree)["spec"]["taints"];
  std::string& doomed = now.memories->of(key).doomed;
  const std::string doomed_before = std::exchange(doomed, {});
  const auto judge = [&](const Parsed& pod) {
    if (pod.ref->deleting()) return;
    const Stay stay = stay_with(now, pod, taints);
    if (stay.for_ever) {
      if (contains(doomed_before, pod.ref->uid()))
        plan.notes.push_back(tell(pod, "Cancelling deletion of"));
    } else if (stay.left.ns > 0) {
      doomed += pod.ref->uid();
      look_again(plan, stay.left);
    } else if (!defer_if_full(plan)) {
      evict(now, pod, plan);
    }
  };
  for_each_pod_on(now.state, key.name, &plan, judge);
  if (api::is_crowded(now.state, key.name) && has_evicting_taints(node))
    for_some_surplus_pods(now, key, plan, judge);
  return plan;
}

void wake_node(const News& change, const api::State& state, Keys& keys) {
  const bool before = has_evicting_taints(change.before);
  const bool after = has_evicting_taints(change.after);
  if (change.type == api::ChangeType::kDeleted || (!before && !after)) return;
  if (before && after) {
    json::Tree old_tree;
    json::Tree tree;
    if (json::equal(change.before->parse(old_tree)["spec"]["taints"],
                    change.after->parse(tree)["spec"]["taints"]))
      return;
  }
  wake_itself(change, state, keys);
}

void wake_pod(const News& change, const api::State&, Keys& keys) {
  if (change.type == api::ChangeType::kDeleted || change.after->deleting()) return;
  const auto node = change.census.nodes().find(change.node());
  if (node != change.census.nodes().end() && node->second.evicts)
    keys.insert({&api::kNode, {}, node->first});
}

constexpr Watch kWatches[] = {{&api::kNode, wake_node}, {&api::kPod, wake_pod}};

}  // namespace

const Controller kTaintEvictionController{"taint-eviction-controller", kWatches, plan_eviction,
                                          nullptr};

}  // namespace coracle::controllers
