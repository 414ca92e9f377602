// SPDX-License-Identifier: GPL-2.0-or-later
// Node life cycle: a node whose Lease stands still for its grace period is Unknown; conditions
// become taints (upstream pkg/controller/nodelifecycle/node_lifecycle_controller.go).
#include <algorithm>
#include <array>

#include "api/network/agent_link.h"
#include "base/bytes.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/node_zones.h"
#include "controllers/owners.h"
#include "controllers/pods.h"
#include "controllers/rows.h"
#include "controllers/summary.h"

namespace coracle::controllers {

namespace {

constexpr size_t kCallsMax = 256;
constexpr size_t kNodesPerPlan = 16;
constexpr Duration kSweepPause = milliseconds(100);
constexpr Duration kSweepInterval = seconds(10);
constexpr Duration kStartGrace =
    seconds(60);  // --node-startup-grace-period: nodes that never had a Lease
constexpr std::string_view kLeaseNamespace = "kube-node-lease";
constexpr std::string_view kNotReady = "node.kubernetes.io/not-ready";
constexpr std::string_view kUnreachable = "node.kubernetes.io/unreachable";

constexpr std::array<std::string_view, 4> kConditions = {"Ready", "MemoryPressure", "DiskPressure",
                                                         "PIDPressure"};

struct Taint {
  std::string_view key;
  std::string_view effect;
};

// Every taint that this controller gives and takes.
constexpr std::array<Taint, 9> kOwnTaints = {
    {{kNotReady, "NoSchedule"},
     {kNotReady, "NoExecute"},
     {kUnreachable, "NoSchedule"},
     {kUnreachable, "NoExecute"},
     {"node.kubernetes.io/memory-pressure", "NoSchedule"},
     {"node.kubernetes.io/disk-pressure", "NoSchedule"},
     {"node.kubernetes.io/pid-pressure", "NoSchedule"},
     {"node.kubernetes.io/network-unavailable", "NoSchedule"},
     {"node.kubernetes.io/unschedulable", "NoSchedule"}}};

std::string_view status_of(json::Node node, std::string_view condition) {
  return find_condition(node["status"], condition)["status"].string();
}

bool deserves(json::Node node, const Taint& taint) {
  const std::string_view ready = status_of(node, "Ready");
  // One whose data disk has failed keeps its running pods, which nothing could start there again.
  const std::string_view reason = find_condition(node["status"], "Ready")["reason"].string();
  if (taint.effect == "NoExecute" && reason.starts_with("DataDisk")) return false;
  // A node that nothing was heard of yet gets no pods, but keeps those that it has.
  if (taint.key == kNotReady)
    return ready == "False" || (ready.empty() && taint.effect == "NoSchedule");
  if (taint.key == kUnreachable) return ready == "Unknown";
  if (taint.key == "node.kubernetes.io/unschedulable")
    return node["spec"]["unschedulable"].boolean();
  if (taint.key == "node.kubernetes.io/memory-pressure")
    return status_of(node, "MemoryPressure") == "True";
  if (taint.key == "node.kubernetes.io/disk-pressure")
    return status_of(node, "DiskPressure") == "True";
  if (taint.key == "node.kubernetes.io/network-unavailable")
    return status_of(node, "NetworkUnavailable") == "True";
  return status_of(node, "PIDPressure") == "True";
}

json::Node find_taint(json::Node node, const Taint& taint) {
  for (const json::Node have : node["spec"]["taints"]) {
    if (have["key"].string() == taint.key && have["effect"].string() == taint.effect) return have;
  }
  return {};
}

void add_taint(const Now& now, json::Node node, const Taint& taint) {
  const json::Node added = node.object("spec").array("taints").append_object();
  added.set("key", taint.key);
  added.set("effect", taint.effect);
  added.set("timeAdded", rfc3339(now.wall));
}

bool has_evicting_taint(json::Node node) {
  return find_taint(node, {kNotReady, "NoExecute"}) ||
         find_taint(node, {kUnreachable, "NoExecute"});
}

// How long the node has not been ready, as far as that can be told.
Duration silence(const Now& now, json::Node node, const api::Object& object) {
  if (status_of(node, "Ready") != "Unknown")
    return now.ages.since(object, find_condition(node["status"], "Ready")["lastTransitionTime"]);
  const api::ObjectRef lease = now.state.get(api::kLease, kLeaseNamespace, object.name());
  return lease ? now.ages.since_change(*lease) : Duration{};
}

// Gives and takes the taints that the node deserves; those that evict only when it is its turn.
bool fix_taints(const Now& now, const Parsed& node, json::Node next, api::Plan& plan) {
  const bool evicting = has_evicting_taint(next);
  const bool is_candidate = !evicting && (deserves(next, {kNotReady, "NoExecute"}) ||
                                          deserves(next, {kUnreachable, "NoExecute"}));
  EvictionTurn turn;
  if (status_of(next, "Ready") != "True")
    turn = eviction_turn(now, node, silence(now, next, *node.ref), is_candidate);
  bool changed = false;
  for (const Taint& taint : kOwnTaints) {
    const json::Node have = find_taint(next, taint);
    bool wanted = deserves(next, taint);
    if (wanted && taint.effect == "NoExecute") {
      if (turn.rule == EvictionRule::kWait && !evicting) look_again(plan, turn.wait);
      wanted = turn.rule == EvictionRule::kNow || (evicting && turn.rule != EvictionRule::kClear);
    }
    if (wanted == bool{have}) continue;
    changed = true;
    if (wanted)
      add_taint(now, next, taint);
    else
      next["spec"]["taints"].remove_child(have);
  }
  if (changed && next["spec"]["taints"].size() == 0) next["spec"].remove("taints");
  return changed;
}

// True if something had to be marked.
bool mark_unknown(const Now& now, json::Node node) {
  bool changed = false;
  const json::Node status = node.object("status");
  for (const std::string_view type : kConditions) {
    const json::Node have = find_condition(status, type);
    if (have["status"].string() == "Unknown") continue;
    changed = true;
    if (have) {
      set_condition(status,
                    {type, "Unknown", "NodeStatusUnknown", "Kubelet stopped posting node status."},
                    now.wall);
      continue;
    }
    set_condition(status,
                  {type, "Unknown", "NodeStatusNeverUpdated", "Kubelet never posted node status."},
                  now.wall);
    find_condition(status, type)
        .set("lastHeartbeatTime", node["metadata"]["creationTimestamp"].string());
  }
  return changed;
}

// Pods of a silent node stop being ready: their addresses leave the Services.
void mark_pods(const Now& now, std::string_view node_name, api::Plan& plan) {
  for_each_pod_on(now.state, node_name, &plan, [&](const Parsed& pod) {
    if (!is_ready(pod.node) || defer_if_full(plan)) return;
    const json::Node condition = find_condition(pod.node["status"], "Ready");
    condition.set("status", "False");
    condition.set("lastTransitionTime", rfc3339(now.wall));
    plan.add(update_call(pod, api::Subresource::kStatus),
             {reference_to(*pod.ref), true, "NodeNotReady", "Node is not ready", {}});
  });
}

// How long nothing was heard of a node, and how long that may be.
Duration silence_left(const Now& now, const Parsed& node) {
  const api::ObjectRef lease = now.state.get(api::kLease, kLeaseNamespace, node.ref->name());
  const Duration grace = api::heartbeat_grace(node.node);
  if (lease) return grace - now.ages.since_change(*lease);
  const Duration age = now.ages.since(*node.ref, node.node["metadata"]["creationTimestamp"]);
  return std::max(kStartGrace - age, grace - now.ages.since_change(*node.ref));
}

// The Pods of a silent node leave their Services this long before it is shown as not ready.
constexpr Duration kPodsFirst = seconds(2);

api::Plan plan_one(const Now& now, const std::string& name) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kNode, {}, name);
  if (!object || object->deleting()) return plan;
  const Parsed node = parse(object);
  const Parsed next = parse(object);
  const Duration left = silence_left(now, node);
  if (left.ns > 0) {
    plan.again_after = left > kPodsFirst ? left - kPodsFirst : left;
    if (left <= kPodsFirst) mark_pods(now, name, plan);
  } else {
    const bool was_ready = status_of(node.node, "Ready") == "True";
    if (mark_unknown(now, next.node)) {
      api::Call mark = update_call(next, api::Subresource::kStatus);
      if (was_ready)
        plan.add(std::move(mark), {object, false, "NodeNotReady",
                                   join({"Node ", name, " status is now: NodeNotReady"})});
      else
        plan.calls.push_back(std::move(mark));
    }
    // In every plan, not only in the one that marks: a write to a pod may have been refused.
    mark_pods(now, name, plan);
    if (!plan.calls.empty()) return plan;
  }
  if (fix_taints(now, node, next.node, plan)) plan.calls.push_back(update_call(next));
  return plan;
}

// The key without a name: all that are not ready, because others became so or are ready again.
Result<api::Plan> plan_node(const Now& now, const api::Key& key) {
  if (!key.name.empty()) return plan_one(now, key.name);
  api::Plan all;
  std::string unsaved;
  std::string& after = now.memories != nullptr ? now.memories->of(key).last_node : unsaved;
  const bool is_continued = !after.empty();
  size_t planned = 0;
  const Census::Nodes& nodes = now.census.nodes();
  for (auto each = nodes.upper_bound(after); each != nodes.end(); ++each) {
    const auto& [name, node] = *each;
    if (node.ready) continue;
    if (all.calls.size() >= kCallsMax || planned++ == kNodesPerPlan) {
      look_again(all, kSweepPause);
      return all;
    }
    after = name;
    api::Plan one = plan_one(now, name);
    for (api::Note& note : one.notes) {
      if (note.call) *note.call += all.calls.size();
      all.notes.push_back(std::move(note));
    }
    std::move(one.calls.begin(), one.calls.end(), std::back_inserter(all.calls));
    if (one.again_after) look_again(all, *one.again_after);
  }
  after.clear();
  // The Nodes of earlier slices may wait, or have been planned before the last change.
  if (is_continued) look_again(all, kSweepInterval);
  return all;
}

void wake_node_of_lease(const News& change, const api::State&, Keys& keys) {
  if (change.after->ns() == kLeaseNamespace)
    keys.insert({&api::kNode, {}, std::string(change.after->name())});
}

// How many nodes are ready decides whether others may be given up.
void wake_nodes(const News& change, const api::State& state, Keys& keys) {
  wake_itself(change, state, keys);
  json::Tree old_tree;
  json::Tree tree;
  const bool was_ready = change.before && is_ready(change.before->parse(old_tree));
  const bool ready =
      change.type != api::ChangeType::kDeleted && is_ready(change.after->parse(tree));
  if (was_ready == ready) return;
  keys.insert({&api::kNode, {}, {}});
}

constexpr Watch kWatches[] = {{&api::kNode, wake_nodes}, {&api::kLease, wake_node_of_lease}};

}  // namespace

const Controller kNodeLifecycleController{"node-controller", kWatches, plan_node, nullptr};

}  // namespace coracle::controllers
