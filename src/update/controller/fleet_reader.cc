// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/controller/fleet_reader.h"

#include <algorithm>

#include "api/kinds/update/update_plan.h"
#include "api/pod/pod_phase.h"
#include "api/pod/shared_images.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/time_zone.h"
#include "controllers/census.h"
#include "controllers/node_state.h"
#include "storage/api/replication.h"

namespace coracle::controllers {
namespace {

struct PlanSelectors {
  api::LabelSelector nodes;
  api::LabelSelector canary;
};

std::string why_window_is_closed(const Now& now, json::Node window) {
  if (!window) return {};
  if (now.cluster_time - now.wall > minutes(60)) return "the window needs a clock that is set";
  const std::string_view name = window["timeZone"].string();
  const TimeZone* zone = now.zones != nullptr ? now.zones->find(name) : nullptr;
  if (zone == nullptr && name != "UTC") return join({"the leader lacks the time zone ", name});
  const int64_t utc = now.wall.seconds();
  if (api::is_in_update_window(window, utc + (zone != nullptr ? zone->offset_at(utc) : 0)))
    return {};
  return "waiting for the window";
}

void read_update_plan(const Now& now,
                      const api::Object& object,
                      FleetPlan& plan,
                      PlanSelectors& selectors) {
  json::Tree tree;
  const json::Node spec = object.parse(tree)["spec"];
  const json::Node bundle = spec["bundle"];
  plan.name = object.name();
  plan.attempt.plan_uid = object.uid();
  plan.attempt.digest = bundle["digest"].string();
  plan.attempt.retry = spec["retry"].integer();
  plan.source = join({bundle["url"].string(), bundle["artifact"].string()});
  plan.concurrency = spec["concurrency"].integer();
  plan.timeout = seconds(spec["timeoutSeconds"].integer());
  plan.drains = spec["drain"].boolean();
  plan.has_canary = spec["canary"].is_object();
  plan.is_paused = spec["paused"].boolean();
  plan.closed_window = why_window_is_closed(now, spec["window"]);
  if (spec["nodeSelector"]) selectors.nodes = api::LabelSelector::from_object(spec["nodeSelector"]);
  selectors.canary = api::LabelSelector::from_object(spec["canary"]);
  const json::Node status = tree.root()["status"];
  if (status["revision"].string() != update_revision(spec)) return;
  plan.is_complete = status["phase"].string() == api::kUpdateComplete;
  if (status["phase"].string() == api::kUpdateStopped)
    plan.stop_reason = status["message"].string();
}

void read_turn(const Now& now, const api::Object& object, FleetNode& node) {
  json::Tree tree;
  const json::Node since = tree.make_object().set("update", std::string_view(node.order.since));
  // A new leader grants the whole time again, since the former one's clock may have been wrong.
  node.time_in_step = std::min(now.ages.since(object, since), now.ages.since_start());
  for (const api::ObjectRef& pod : pods_to_drain(now, node)) {
    node.pods += join({safe_hash(pod->uid()), " "});
    const bool is_refused = now.refusal != nullptr && !pod->deleting();
    if (node.order.step == api::UpdateStep::kDrain && (is_refused || node.drain_problem.empty()))
      node.drain_problem =
          join({"waiting for the Pod ", pod->ns(), "/", pod->name(), is_refused ? ": " : "",
                is_refused ? std::string_view(now.refusal->message).substr(0, 200) : ""});
  }
}

void read_fleet_node(const Now& now,
                     const api::Object& object,
                     const std::vector<PlanSelectors>& plans,
                     FleetNode& node) {
  json::Tree tree;
  const json::Node labels = api::parse_part(object, {"metadata", "labels"}, tree);
  node.name = object.name();
  for (const PlanSelectors& plan : plans) {
    node.selection += !plan.nodes.matches(labels)   ? FleetNode::kUnselected
                      : plan.canary.matches(labels) ? FleetNode::kCanary
                                                    : FleetNode::kSelected;
  }
  node.is_server = labels[api::kServerNodeLabel].is_string();
  node.is_ready = is_node_ready(now, node.name);
  node.is_cordoned = api::skim_value(object.text(), {"spec", "unschedulable"}) == "true";
  node.order = api::UpdateOrder::parse(api::update_annotation(object, api::kUpdateOrderAnnotation));
  node.report =
      api::UpdateReport::parse(api::update_annotation(object, api::kUpdateReportAnnotation));
  if (node.order.is_turn()) read_turn(now, object, node);
}

void read_fleet_replicas(const Now& now, const api::Object& volume, Fleet& fleet) {
  if (!api::is_replicated(volume)) return;
  const std::optional<api::ReplicationRecord> record = api::replication_of(volume);
  if (!record || !record->is_formatted || record->is_deleted) return;
  const auto position = [&](const api::Replica& replica) {
    return static_cast<size_t>(std::ranges::find(fleet.nodes, replica.node, &FleetNode::name) -
                               fleet.nodes.begin());
  };
  for (const api::Replica& own : record->replicas) {
    const api::Replica& peer = record->peer_of(own.node);
    // Without a second Node there is nothing to wait for.
    if (std::max(position(own), position(peer)) == fleet.nodes.size()) continue;
    const bool has_copy = peer.is_current && peer.report.is_connected && !peer.report.is_lost &&
                          is_node_ready(now, peer.node);
    fleet.replicas.push_back(
        {std::string(volume.name()), position(own), position(peer), own.is_current && !has_copy});
  }
}

}  // namespace

std::string update_revision(json::Node spec) {
  return safe_hash(join({spec["bundle"]["digest"].string(), std::to_string(spec["retry"].integer()),
                         " ", json::write_yaml(spec["nodeSelector"])}));
}

std::vector<api::ObjectRef> pods_to_drain(const Now& now, const FleetNode& node) {
  std::vector<api::ObjectRef> pods;
  if (node.report.state != api::UpdateState::kInstalled) return pods;
  for_each_pod_on(now.state, node.name, nullptr, [&](const Parsed& pod) {
    const std::string_view owner = controller_of(pod.node)["kind"].string();
    if (owner.empty() || owner == "DaemonSet" || owner == "Node" || api::has_ended(pod.node))
      return;
    if (node.order.step == api::UpdateStep::kInstall ||
        has_word(node.order.pods, ' ', safe_hash(pod.ref->uid())))
      pods.push_back(pod.ref);
  });
  return pods;
}

Fleet read_fleet(const Now& now) {
  std::vector<api::ObjectRef> plans;
  const auto created = [](const api::ObjectRef& plan) {
    return api::skim(plan->text(), {"metadata", "creationTimestamp"});
  };
  api::for_each(now.state, api::kUpdatePlan, {}, [&](const api::ObjectRef& plan) {
    if (!plan->deleting())
      plans.insert(std::ranges::upper_bound(plans, created(plan), {}, created), plan);
  });
  Fleet fleet{std::vector<FleetPlan>(plans.size()), {}, {}, rfc3339(now.wall)};
  std::vector<PlanSelectors> selectors(plans.size());
  for (size_t p = 0; p < plans.size(); ++p)
    read_update_plan(now, *plans[p], fleet.plans[p], selectors[p]);
  api::for_each(now.state, api::kNode, {}, [&](const api::ObjectRef& node) {
    read_fleet_node(now, *node, selectors, fleet.nodes.emplace_back());
  });
  api::for_each_related(
      now.state, api::related(api::Relation::kVolumeOfDriver, {api::kReplicatedDriver}),
      [&](const api::ObjectRef& volume) { read_fleet_replicas(now, *volume, fleet); });
  return fleet;
}

}  // namespace coracle::controllers
