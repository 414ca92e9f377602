// SPDX-License-Identifier: GPL-2.0-or-later
// Answers api::Relocation with the scheduler's own filters.
#include <algorithm>

#include "api/skim.h"
#include "scheduler/scheduler.h"

namespace coracle::scheduler {
namespace {

// A StatefulSet creates the successor only once the Pod has stopped.
constexpr Duration kSuccessorExpectedFor = minutes(2);

// The successor gets new claims for these.
json::Node without_own_claims(json::Node pod) {
  pod["spec"].remove("resourceClaims");
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (volume["ephemeral"]) pod["spec"]["volumes"].remove_child(volume);
  }
  return pod;
}

}  // namespace

api::Relocation::Answer Scheduler::find_other_node(const api::Object& object,
                                                   const std::vector<std::string>& nodes) {
  const PodName name{std::string(object.ns()), std::string(object.name())};
  const Placed* placed = board_.placed(name);
  if (!started_ || !informer_.synced() || placed == nullptr) return Answer::kUnknown;
  std::erase_if(successors_, [&](const Successor& each) {
    return each.guest.name == name || each.until < clock_.now();
  });
  json::Tree tree;
  HeldShape shape = hold(board_.shape_of(without_own_claims(object.parse(tree))));
  board_.lift(*placed);
  for (const Successor& each : successors_)
    board_.seat(each.guest);
  Answer answer = Answer::kFitsNowhere;
  std::string found;
  {
    Survey survey(board_, *shape);
    survey.assume_volumes_released_by(placed->node);
    const bool is_hopeless = !shape->needs.problem.empty() ||
                             (survey.volumes() != nullptr && !survey.volumes()->problem().empty());
    for (size_t i = 0; i < nodes.size() && found.empty() && !is_hopeless; ++i) {
      const BoardNode* node = board_.node(nodes[i]);
      Refused refused;
      if (node == nullptr) continue;
      if (!is_refused(survey, node->offer, refused)) found = nodes[i];
      if (!refused.for_good) answer = found.empty() ? Answer::kFitsAfterOthers : Answer::kFits;
    }
  }
  for (const Successor& each : successors_)
    board_.lift(each.guest);
  board_.seat(*placed);
  if (found.empty()) return answer;
  const Placed guest{name, found, shape.get(), {}};
  successors_.push_back({guest, std::move(shape), clock_.now() + kSuccessorExpectedFor});
  return answer;
}

void Scheduler::note_successor(const Shape& placed) {
  const auto found = std::ranges::find_if(successors_, [&](const Successor& each) {
    return each.shape->ns == placed.ns && each.shape->controller == placed.controller;
  });
  if (found != successors_.end()) successors_.erase(found);
}

}  // namespace coracle::scheduler
