// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/report/node_condition.h"

#include <utility>

#include "api/conditions.h"
#include "base/metrics.h"
#include "base/search.h"
#include "cluster/report/node_warnings.h"

namespace coracle::cluster {

namespace {

constinit metrics::Family standing_problems({metrics::Endpoint::kBoth, metrics::Type::kGauge,
                                             "coracle_node_problem",
                                             "1 while this condition of the Node is True.",
                                             "condition"});

}  // namespace

NodeCondition::NodeCondition(api::Client& client,
                             port::Clock& clock,
                             std::string node,
                             std::string_view type)
    : client_(client),
      clock_(clock),
      node_(std::move(node)),
      type_(type) {
  subscription_ += client_.subscribe({this, &NodeCondition::on_change});
}

void NodeCondition::set(std::string problem) {
  problem = report_text(problem);
  standing_problems.set({type_}, uint64_t{problem.empty() ? 0U : 1U});
  if (std::exchange(problem_, problem) != problem) writer_.schedule_now();
}

void NodeCondition::on_change(const api::Change& change) {
  const api::Object& node = *change.after;
  if (&node.kind() != &api::kNode || node.name() != node_ || !problem_) return;
  if (!problem_->empty() || contains(node.after_metadata(), type_)) writer_.schedule();
}

void NodeCondition::reconcile() {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_);
  if (!node || !problem_) return;
  json::Tree tree;
  const json::Node stored = api::find_condition(node->parse(tree)["status"], type_);
  const bool is_true = stored["status"].string() == "True";
  if (problem_->empty() ? !is_true : is_true && stored["message"].string() == *problem_) return;
  json::Tree patch;
  const json::Node status = patch.make_object().object("status");
  if (stored) status.array("conditions").append(stored);
  api::set_condition(
      status,
      {type_, problem_->empty() ? "False" : "True", problem_->empty() ? "Resolved" : type_,
       problem_->empty() ? "the problem is gone" : *problem_},
      clock_.wall());
  api::Call call;
  call.verb = api::CallVerb::kStrategicMergePatch;
  call.key = {&api::kNode, {}, node_};
  call.subresource = api::Subresource::kStatus;
  call.body = json::write(patch.root());

  writer_.submit(std::move(call));
}

}  // namespace coracle::cluster
