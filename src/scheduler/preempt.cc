// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/preempt.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "api/relations.h"
#include "base/sort.h"

namespace coracle::scheduler {

namespace {

constexpr size_t kEnough = 100;  // candidates; upstream minCandidateNodesAbsolute

bool is_more_important(const Placed* a, const Placed* b) {
  if (a->shape->needs.priority != b->shape->needs.priority)
    return a->shape->needs.priority > b->shape->needs.priority;
  return a->started != b->started ? a->started < b->started : a->name < b->name;
}

struct Candidate {
  const BoardNode* node = nullptr;
  std::vector<const Placed*> victims;  // most important first
  size_t violations = 0;               // of budgets

  // Smaller is better, in upstream's order of criteria (pickOneNodeForPreemption).
  auto cost() const {
    int64_t sum = 0;
    for (const Placed* victim : victims)
      sum += victim->shape->needs.priority + (int64_t{1} << 31);
    return std::tuple(violations, victims.front()->shape->needs.priority, sum, victims.size());
  }
  // The start of the youngest among the most important ones' eldest: later is better.
  const std::string& started() const { return victims.front()->started; }
};

using Spent = std::map<std::string, int64_t>;  // disruptions, by the key of their budget

class Search {
 public:
  Search(Board& board, const Shape& pod, const api::State& state)
      : board_(board),
        pod_(pod),
        state_(state),
        devices_(board, pod) {}

  // False: why() says what keeps the pod off this node.
  bool try_node(const BoardNode& node, Candidate& out) {
    std::vector<const Placed*> lower;
    for (const Placed* pod : node.pods) {
      if (pod->shape->needs.priority < pod_.needs.priority) lower.push_back(pod);
    }
    if (lower.empty()) {
      refused_.reasons = {{"No preemption victims found for incoming pod"}};
      return false;
    }
    for (const Placed* pod : lower)
      board_.lift(*pod);
    const bool helps = fits(node);
    if (helps)
      choose_victims(node, lower, out);
    else
      out.victims = std::move(lower);
    for (const Placed* pod : out.victims)
      board_.seat(*pod);
    return helps;
  }
  const std::vector<Reason>& why() const { return refused_.reasons; }
  uint32_t helped_by() const { return refused_.helped_by; }

 private:
  bool fits(const BoardNode& node) {
    return !is_refused(Survey(board_, pod_, nullptr, &devices_), node.offer, refused_);
  }

  // All lower ones are off; as many as possible come back, those that a budget protects first, then
  // by importance.
  void choose_victims(const BoardNode& node, std::vector<const Placed*>& lower, Candidate& out) {
    sort(lower, is_more_important);
    std::vector<const Placed*> violating;
    std::vector<const Placed*> others;
    Spent spent;
    for (const Placed* pod : lower)
      (spends_too_much(*pod, spent) ? violating : others).push_back(pod);
    out.node = &node;
    for (const Placed* pod : violating)
      out.violations += reprieve(node, *pod, out) ? 0 : 1;
    for (const Placed* pod : others)
      reprieve(node, *pod, out);
    sort(out.victims, is_more_important);
  }

  bool spends_too_much(const Placed& pod, Spent& spent) const {
    if (!pod.shape->labels) return false;
    bool violates = false;
    const auto spend = [&](const api::ObjectRef& object) {
      json::Tree tree;
      const json::Node budget = object->parse(tree);
      if (object->ns() != pod.name.ns || budget["status"]["disruptedPods"][pod.name.name] ||
          !api::LabelSelector::selects(budget["spec"]["selector"], pod.shape->labels))
        return;
      if (++spent[std::string(object->key())] > budget["status"]["disruptionsAllowed"].integer())
        violates = true;
    };
    for (const api::Related group :
         api::selectors_of(api::kPodDisruptionBudget, pod.name.ns, pod.shape->labels))
      api::for_each_related(state_, group, spend);
    return violates;
  }

  bool reprieve(const BoardNode& node, const Placed& pod, Candidate& out) {
    board_.seat(pod);
    if (fits(node)) return true;
    board_.lift(pod);
    out.victims.push_back(&pod);
    return false;
  }

  Board& board_;
  const Shape& pod_;
  const api::State& state_;
  const PodDevices devices_;
  Refused refused_;
};

bool is_better(const Candidate& a, const Candidate& b) {
  if (a.cost() != b.cost()) return a.cost() < b.cost();
  return a.started() > b.started();
}

}  // namespace

Preemption find_victims(
    Board& board, const Shape& pod, const Choice& choice, const api::State& state, size_t start) {
  if (!pod.needs.preempts)
    return {"", {}, "preemption: not eligible due to preemptionPolicy=Never."};
  const size_t all = board.nodes().size();
  Reasons reasons;
  reasons.nodes = all;
  if (all > choice.worth_trying.size())
    reasons.add({"Preemption is not helpful for scheduling"}, all - choice.worth_trying.size());
  Search search(board, pod, state);
  std::vector<Candidate> candidates;
  const std::vector<const BoardNode*>& nodes = choice.worth_trying;
  for (size_t i = 0; i < nodes.size() && candidates.size() < kEnough; ++i) {
    Candidate candidate;
    if (search.try_node(*nodes[(start + i) % nodes.size()], candidate)) {
      if (!candidate.victims.empty()) candidates.push_back(std::move(candidate));
      continue;
    }
    for (const Reason& reason : search.why())
      reasons.add(reason, 1);
  }
  if (candidates.empty()) return {"", {}, "preemption: " + reasons.text(), search.helped_by()};
  const Candidate& best = *std::min_element(candidates.begin(), candidates.end(), is_better);
  Preemption preemption{best.node->offer.name, {}, {}};
  for (const Placed* victim : best.victims)
    preemption.victims.push_back(victim->name);
  return preemption;
}

}  // namespace coracle::scheduler
