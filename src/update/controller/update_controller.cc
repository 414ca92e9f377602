// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the decisions of planner.h into API calls. One key stands for all UpdatePlans.
#include "api/conditions.h"
#include "api/credential_records.h"
#include "api/kinds/update/update_plan.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "controllers/census.h"
#include "controllers/skim.h"
#include "storage/api/replication.h"
#include "update/controller/fleet_reader.h"
#include "update/controller/rows.h"

namespace coracle::controllers {
namespace {

constexpr size_t kUpdateCallsMax = 256;  // of orders, and of evictions
constexpr size_t kUnpacedNodesMax = 32;
constexpr Duration kPausePerNode = milliseconds(2);
constexpr Duration kDrainPoll = seconds(2);

std::string_view agentless_notice(const api::State& state) {
  for (const api::ObjectRef& record : api::list_by_prefix(
           state, api::kConfigMap, api::kRecordNamespace, join({api::kRecordPrefix, "server"}))) {
    json::Tree tree;
    if (api::parse_record(record, tree)["agentless"].boolean())
      return "servers with disable-agent have no Node, and must be updated by hand";
  }
  return {};
}

void write_update_status(
    const Now& now, const Fleet& fleet, const FleetDecision& decisions, size_t p, api::Plan& plan) {
  const PlanDecision& decision = decisions.plans[p];
  const api::ObjectRef stored = now.state.get(api::kUpdatePlan, {}, fleet.plans[p].name);
  if (!stored) return;
  const Parsed object = parse(stored);
  const json::Node status = object.node.object("status");
  const json::Node before = object.tree->detached(status);
  const bool is_complete = decision.phase == api::kUpdateComplete;
  const bool is_stopped = decision.phase == api::kUpdateStopped;
  status.set("observedGeneration", object.node["metadata"]["generation"]);
  if (!decision.phase.empty()) {
    api::set_or_remove(status, "phase", decision.phase);
    api::set_or_remove(status, "message",
                       is_complete ? agentless_notice(now.state) : decision.message);
    api::set_or_remove(status, "revision", update_revision(object.node["spec"]));
    status.set("nodes", decision.nodes);
    status.set("updated", decision.updated);
    status.remove("pending");
    if (object.node["spec"]["window"] && !is_stopped)
      look_again(plan, seconds(60 - now.wall.seconds() % 60));
  }
  for (const size_t n : decision.pending) {
    const json::Node entry = status.array("pending").append_object();
    api::set_or_remove(entry, "name", fleet.nodes[n].name);
    api::set_or_remove(entry, "state", decisions.nodes[n].state);
    api::set_or_remove(entry, "message", decisions.nodes[n].message);
  }
  if (json::equal(before, status)) return;
  if (is_complete || (is_stopped && fleet.plans[p].stop_reason.empty()))
    plan.notes.push_back({stored, is_stopped, join({"Update", decision.phase}),
                          is_stopped ? decision.message.c_str() : "All selected nodes are updated",
                          plan.calls.size()});
  plan.calls.push_back(update_call(object, api::Subresource::kStatus));
}

// The cordon and the note of who made it change in one write.
void write_update_order(const Now& now,
                        const FleetNode& node,
                        const api::UpdateOrder& order,
                        api::Plan& plan) {
  const std::string text = order.text();
  if (text == node.order.text()) return;
  std::optional<bool> unschedulable;
  if (order.has_cordoned != node.order.has_cordoned) unschedulable = order.has_cordoned;
  if (const api::ObjectRef object = now.state.get(api::kNode, {}, node.name))
    plan.calls.push_back(
        api::update_annotation_call(*object, api::kUpdateOrderAnnotation, text, unschedulable));
}

void evict_for_update(const Now& now, const FleetNode& node, api::Plan& plan) {
  look_again(plan, kDrainPoll);
  for (const api::ObjectRef& pod : pods_to_drain(now, node)) {
    if (pod->deleting() || plan.calls.size() >= 2 * kUpdateCallsMax) continue;
    plan.calls.push_back(eviction_call(*pod));
  }
}

// A pass reads all Nodes, and each of them causes passes, so a large fleet gets pauses between
// them. A refusal is known only to the pass that follows it, which therefore does not wait.
Duration until_next_pass(const Now& now, const api::Key& key) {
  const size_t nodes = now.census.nodes().size();
  if (nodes <= kUnpacedNodesMax || now.memories == nullptr || now.refusal != nullptr) return {};
  Mono& next = now.memories->of(key).next_pass;
  if (now.mono < next) return next - now.mono;
  next = now.mono + kPausePerNode * static_cast<int64_t>(nodes);
  return {};
}

Result<api::Plan> plan_updates(const Now& now, const api::Key& key) {
  if (const Duration pause = until_next_pass(now, key); pause.ns > 0)
    return api::Plan{{}, {}, pause};
  const Fleet fleet = read_fleet(now);
  const FleetDecision decisions = plan_fleet_update(fleet);
  api::Plan plan;
  // Withdrawn turns go first. Each write wakes the key again for those that did not fit.
  for (const bool is_busy : {true, false}) {
    for (size_t n = 0; n < fleet.nodes.size() && plan.calls.size() < kUpdateCallsMax; ++n) {
      if (decisions.nodes[n].is_busy == is_busy)
        write_update_order(now, fleet.nodes[n], decisions.nodes[n].order, plan);
    }
  }
  for (size_t p = 0; p < fleet.plans.size(); ++p)
    write_update_status(now, fleet, decisions, p, plan);
  for (size_t n = 0; n < fleet.nodes.size(); ++n) {
    const FleetNode& node = fleet.nodes[n];
    const NodeDecision& decision = decisions.nodes[n];
    if (!node.order.is_turn() || decision.order.step != node.order.step) continue;
    look_again(plan, decision.time_left);
    if (node.order.step == api::UpdateStep::kDrain) evict_for_update(now, node, plan);
  }
  return plan;
}

void wake_updates(const News&, const api::State&, Keys& keys) {
  keys.insert({&api::kUpdatePlan, {}, {}});
}

void wake_unfinished_updates(const News& change, const api::State& state, Keys& keys) {
  api::for_each(state, api::kUpdatePlan, {}, [&](const api::ObjectRef& plan) {
    if (api::skim(plan->text(), {"status", "phase"}) != api::kUpdateComplete)
      wake_updates(change, state, keys);
  });
}

void wake_updates_for_node(const News& change, const api::State& state, Keys& keys) {
  const bool is_modified = change.type == api::ChangeType::kModified;
  const std::string_view before = is_modified ? change.before->text() : "";
  for (const std::string_view key : {api::kUpdateOrderAnnotation, api::kUpdateReportAnnotation}) {
    const auto path = {std::string_view("metadata"), std::string_view("annotations"), key};
    const std::string_view value = api::skim_value(change.after->text(), path);
    if (value != api::skim_value(before, path)) return wake_updates(change, state, keys);
  }
  if (!is_modified || !has_same_labels(*change.before, *change.after) ||
      Census::read_before(change).ready != Census::read_after(change).ready)
    wake_unfinished_updates(change, state, keys);
}

void wake_updates_for_volume(const News& change, const api::State& state, Keys& keys) {
  if (api::is_replicated(*change.after)) wake_unfinished_updates(change, state, keys);
}

constexpr Watch kUpdateWatches[] = {{&api::kUpdatePlan, wake_updates},
                                    {&api::kNode, wake_updates_for_node},
                                    {&api::kPersistentVolume, wake_updates_for_volume}};

}  // namespace

constinit const Controller kUpdateController{"update-controller", kUpdateWatches, plan_updates};

}  // namespace coracle::controllers
