// SPDX-License-Identifier: GPL-2.0-or-later
// Deletes Pods so that their controller replaces them on another node: at once when their node
// shuts down, and by force when it or its disk fails and they have asked for that. A Pod that could
// run nowhere else stays, so that it starts again with its node, even without a quorum.
#include <algorithm>

#include "api/pod/claims.h"
#include "api/pod/failover.h"
#include "api/pod/node_terms.h"
#include "base/bytes.h"
#include "controllers/census.h"
#include "controllers/node_state.h"
#include "controllers/node_zones.h"
#include "controllers/pods.h"
#include "controllers/summary.h"
#include "storage/api/replication.h"
#include "storage/controller/rows.h"
#include "storage/controller/volume_users.h"

namespace coracle::controllers {
namespace {

constexpr Duration kFailoverRecheck = seconds(5);  // Another node may become ready.
constexpr Duration kSchedulerRecheck = milliseconds(200);
constexpr size_t kCandidateNodesMax = 100;
// After the 40 s in which its Node stays Ready, a stopped daemon has this long to return.
constexpr Duration kStoppedDaemonGrace = seconds(80);

bool has_volumes_on(const Now& now, const Parsed& pod, const Parsed& node) {
  for (const json::Node source : pod.node["spec"]["volumes"]) {
    if (!source["persistentVolumeClaim"]) continue;
    const api::ObjectRef object =
        bound_volume(now.state, pod.ref->ns(), api::claim_of(source, pod.ref->name()));
    if (!object) return false;
    const Parsed volume = parse(object);
    const json::Node required = volume.node["spec"]["nodeAffinity"]["required"];
    const std::optional<api::ReplicationRecord> record = api::replication_of(volume.node);
    if ((record && !record->is_current_on(node.ref->name())) ||
        (required && !api::any_term_matches(required["nodeSelectorTerms"], node.node)))
      return false;
  }
  return true;
}

using Answer = api::Relocation::Answer;

Answer find_other_node(const Now& now, const Parsed& pod) {
  std::vector<std::string> nodes;
  for (const auto& [name, known] : now.census.nodes()) {
    const api::ObjectRef object =
        known.ready ? now.state.get(api::kNode, {}, name) : api::ObjectRef();
    if (!object) continue;
    const Parsed node = parse(object);
    if (!could_run_on(pod.node["spec"], node.node) || !has_volumes_on(now, pod, node)) continue;
    nodes.emplace_back(name);
    if (nodes.size() == kCandidateNodesMax) break;
  }
  if (nodes.empty()) return Answer::kFitsNowhere;
  return now.scheduler != nullptr ? now.scheduler->find_other_node(*pod.ref, nodes) : Answer::kFits;
}

// Its successor would not go to the same node again.
bool is_replaceable(const Now& now, const Parsed& pod, json::Node node) {
  const json::Node reference = controller_of(pod.node);
  if (!reference || has_ended(pod.node) || reference["kind"].string() == "Node" ||
      api::tolerates_node(pod.node["spec"], node, "NoSchedule"))
    return false;
  const api::Kind* kind = kind_of(reference);
  const api::ObjectRef owner = kind != nullptr
                                   ? now.state.get(*kind, pod.ref->ns(), reference["name"].string())
                                   : api::ObjectRef();
  return owner && kind != &api::kDaemonSet &&
         api::skim(owner->text(), {"spec", "template", "spec", "nodeName"}).empty();
}

// Those who have asked that a Pod outlast its node's absence keep that. The devices of
// a ResourceClaim are usually those of one node.
bool leaves_at_shutdown(json::Node pod, json::Node node) {
  constexpr int64_t kDefaultTolerationSeconds = 300;
  if (node["metadata"]["annotations"][kEvictAfter] || pod["spec"]["resourceClaims"] ||
      !has_word("ReplicaSet,ReplicationController,StatefulSet", ',',
                controller_of(pod)["kind"].string()))
    return false;
  json::Tree tree;
  const json::Node taint = tree.make_object();
  taint.set("effect", "NoExecute");
  for (const std::string_view key :
       {"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"}) {
    taint.set("key", key);
    for (const json::Node toleration : pod["spec"]["tolerations"]) {
      if (api::tolerates(toleration, taint) &&
          toleration["tolerationSeconds"].integer(INT64_MAX) > kDefaultTolerationSeconds)
        return false;
    }
  }
  return true;
}

Result<api::Plan> plan_failover(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kNode, {}, key.name);
  if (!object) return plan;
  const Parsed node = parse(object);
  const json::Node ready = find_condition(node.node["status"], "Ready");
  const bool has_failed =
      ready["status"].string() == "Unknown" || ready["reason"].string().starts_with("DataDisk");
  if (!has_failed && !is_shutting_down(now.state, key.name)) return plan;
  if (ready["status"].string() == "Unknown" && api::has_stopped_daemon(*object)) {
    const Duration left =
        kStoppedDaemonGrace - now.ages.since(*object, ready["lastTransitionTime"]);
    if (left.ns > 0) {
      look_again(plan, left);
      return plan;
    }
  }
  for_each_pod_on(now.state, key.name, &plan, [&](const Parsed& pod) {
    const bool is_fast = api::wants_fast_failover(*pod.ref);
    const bool leaves =
        has_failed ? is_fast && pod.node["metadata"]["deletionGracePeriodSeconds"].integer(1) > 0
                   : !pod.ref->deleting() && (is_fast || leaves_at_shutdown(pod.node, node.node));
    if (!leaves || !is_replaceable(now, pod, node.node) || defer_if_full(plan)) return;
    const Answer answer = find_other_node(now, pod);
    if (answer == Answer::kUnknown) return look_again(plan, kSchedulerRecheck);
    // After a failure the successor may wait for room, or preempt: nothing says that the node
    // returns.
    if (answer == Answer::kFitsNowhere || (answer == Answer::kFitsAfterOthers && !has_failed)) {
      if (!has_failed) return;
      plan.notes.push_back({reference_to(*pod.ref), true, "FailoverBlocked",
                            "No ready node suits the Pod and has current data of all its claims"});
      return look_again(plan, kFailoverRecheck);
    }
    const std::string message =
        join({"Node ", key.name, has_failed ? " has failed" : " is shutting down",
              "; replacing the Pod"});
    api::Call call = delete_call(*pod.ref);
    if (has_failed) call.grace_seconds = 0;
    plan.add(std::move(call), {reference_to(*pod.ref), has_failed, "Failover", message});
  });
  return plan;
}

// Also for a Pod that was bound just before the node got its taint.
void wake_unready_node(const News& change, const api::State&, Keys& keys) {
  const bool is_pod = &change.after->kind() == &api::kPod;
  const auto node = change.census.nodes().find(is_pod ? change.node() : change.after->name());
  if (node == change.census.nodes().end() || !node->second.exists || node->second.ready) return;
  if (!is_pod || change.node() != change.node_before() || api::wants_fast_failover(*change.after))
    keys.insert({&api::kNode, {}, node->first});
}

constexpr Watch kFailoverWatches[] = {{&api::kNode, wake_unready_node},
                                      {&api::kPod, wake_unready_node}};

}  // namespace

const Controller kPodFailoverController{"pod-failover-controller", kFailoverWatches, plan_failover,
                                        nullptr};

}  // namespace coracle::controllers
