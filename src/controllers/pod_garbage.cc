// SPDX-License-Identifier: GPL-2.0-or-later
// Pods that nobody will ever end: those of nodes that are gone or said to be out of service, those
// being deleted that never got a node, and the oldest of too many that have ended (upstream
// pkg/controller/podgc).
#include <algorithm>

#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"
#include "base/sort.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/node_state.h"
#include "controllers/owners.h"
#include "controllers/pods.h"
#include "controllers/rows.h"
#include "controllers/skim.h"
#include "controllers/summary.h"

namespace coracle::controllers {

namespace {

constexpr Duration kQuarantine = seconds(40);  // a node may come back under its name
// Upstream keeps 12,500; a gateway's store and memory are smaller.
constexpr size_t kEndedMax = 1000;
// A node keeps its Pods in memory until they are deleted.
constexpr size_t kEndedExcessBytesMax = size_t{8} << 20;
constexpr size_t kCallsMax = 256;
// Of more ended Pods than this, a plan deletes the oldest among the first.
constexpr size_t kComparedMax = 2 * kEndedMax;

void force(api::Plan& plan) {
  plan.calls.back().grace_seconds = 0;
}

void end(const Now& now, const Parsed& pod, bool is_orphan, api::Plan& plan) {
  if (!has_ended(pod.node)) {
    const Parsed next = parse(pod.ref);
    const json::Node status = next.node.object("status");
    status.set("phase", "Failed");
    if (is_orphan)
      set_condition(status,
                    {"DisruptionTarget", "True", "DeletionByPodGC", "PodGC: node no longer exists"},
                    now.wall);
    plan.calls.push_back(update_call(next, api::Subresource::kStatus));
  }
  plan.calls.push_back(delete_call(*pod.ref));
  force(plan);
}

// A person gives the taint to a node that is off and stays off, so that its pods may run elsewhere.
bool is_out_of_service(const api::Object& object) {
  if (!contains(object.text(), kOutOfService)) return false;
  json::Tree tree;
  const json::Node node = object.parse(tree);
  return !is_ready(node) && has_out_of_service_taint(node);
}

void plan_node(const Now& now, const std::string& node, api::Plan& plan) {
  const api::ObjectRef there = now.state.get(api::kNode, {}, node);
  if (there ? !is_out_of_service(*there) : !now.state.lacks(api::kNode, {}, node)) return;
  if (api::count_related(now.state, api::related(api::Relation::kPodOnNode, {node}), 1) == 0)
    return;
  if (const Duration left = kQuarantine - now.ages.since_gone(node); !there && left.ns > 0) {
    plan.again_after = left;
    return;
  }
  const api::Related pods = there ? api::related(api::Relation::kDeletingPod, {{}, node})
                                  : api::related(api::Relation::kPodOnNode, {node});
  for_each_pod_on(now.state, node, pods, &plan, [&](const Parsed& pod) {
    if (!there || pod.ref->deleting()) end(now, pod, !there, plan);
  });
}

// Large Pods displace only other large ones.
void plan_ended(const Now& now, api::Plan& plan) {
  if (now.census.ended_pods() <= kEndedMax &&
      now.census.ended_excess_bytes() <= kEndedExcessBytesMax)
    return;
  struct Ended {
    std::string created;
    api::ObjectRef pod;
    size_t excess = 0;
  };
  std::vector<Ended> ended;
  size_t excess = 0;
  api::for_each_related(
      now.state, api::related(api::Relation::kEndedPod), [&](const api::ObjectRef& object) {
        const std::string_view phase = api::skim(object->text(), {"status", "phase"});
        if (phase != "Succeeded" && phase != "Failed") return true;
        ended.push_back({std::string(api::skim(object->text(), {"metadata", "creationTimestamp"})),
                         reference_to(*object), excess_bytes(*object)});
        excess += ended.back().excess;
        return ended.size() < kComparedMax;
      });
  if (ended.size() == kComparedMax) look_again(plan, {});
  sort(ended, [](const Ended& a, const Ended& b) { return a.created < b.created; });
  size_t count = ended.size();
  for (const Ended& each : ended) {
    if (plan.calls.size() == kCallsMax) return look_again(plan, {});
    if (count <= kEndedMax && (excess <= kEndedExcessBytesMax || each.excess == 0)) continue;
    --count;
    excess -= each.excess;
    plan.calls.push_back(delete_call(*each.pod));
    force(plan);
  }
}

void plan_unscheduled(const Now& now, const api::Key& key, api::Plan& plan) {
  const api::ObjectRef object = now.state.get(api::kPod, key.ns, key.name);
  if (!object || !object->deleting()) return;
  const Parsed pod = parse(object);
  if (!pod.node["spec"]["nodeName"].string().empty() ||
      pod.node["metadata"]["finalizers"].size() > 0)
    return;
  plan.calls.push_back(delete_call(*object));
  force(plan);
}

// Keys: a node that is gone or out of service, a pod, or the kind of pods without a name for all
// that have ended.
Result<api::Plan> plan_pod_garbage(const Now& now, const api::Key& key) {
  api::Plan plan;
  if (key.kind == &api::kNode)
    plan_node(now, key.name, plan);
  else if (key.name.empty())
    plan_ended(now, plan);
  else
    plan_unscheduled(now, key, plan);
  return plan;
}

void wake_node(const News& change, const api::State&, Keys& keys) {
  if (change.type == api::ChangeType::kDeleted || contains(change.after->text(), kOutOfService))
    keys.insert({&api::kNode, {}, std::string(change.after->name())});
}

void wake_for_pod(const News& change, const api::State&, Keys& keys) {
  const api::Object& object = *change.after;
  if (change.type == api::ChangeType::kDeleted) return;
  if (change.has_ended() &&
      (!change.had_ended() || excess_bytes(object) > excess_bytes(*change.before)))
    keys.insert({&api::kPod, {}, {}});
  const std::string_view on = change.node();
  const bool leaves = object.deleting() && !(change.before && change.before->deleting());
  if (on.empty() && leaves)
    keys.insert({&api::kPod, std::string(object.ns()), std::string(object.name())});
  const auto node = change.census.nodes().find(on);
  if (node == change.census.nodes().end() ? !on.empty() : leaves && !node->second.ready)
    keys.insert({&api::kNode, {}, std::string(on)});
}

constexpr Watch kWatches[] = {{&api::kNode, wake_node}, {&api::kPod, wake_for_pod}};

}  // namespace

const Controller kPodGarbageCollector{"pod-garbage-collector", kWatches, plan_pod_garbage, nullptr};

}  // namespace coracle::controllers
