// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the scheduler within its memory. It holds the Shapes of only some waiting Pods, and the
// names of the others. Likewise it does not count Pods that a node has far beyond its capacity.
#include <algorithm>

#include "api/apply/unmanaged.h"
#include "api/pod/pod_phase.h"
#include "api/quarantine/quarantine.h"
#include "api/relations.h"
#include "api/skim.h"
#include "base/search.h"
#include "scheduler/scheduler.h"

namespace coracle::scheduler {
namespace {

constexpr size_t kNewPodsPerRefill = 32;
constexpr size_t kRetriesPerRefill = 16;
constexpr Duration kPausePerRetry = nanoseconds(300'000);
constexpr size_t kStuckPodsMin = 8;       // They stay in the window, however large.
constexpr int64_t kCountedPodsMin = 256;  // of a node, whatever its capacity

bool asks_for_the_same(const api::Object& before, const api::Object& after) {
  const auto is_same = [&](std::initializer_list<std::string_view> path) {
    return api::skim_value(before.text(), path) == api::skim_value(after.text(), path);
  };
  return is_same({"spec"}) && is_same({"metadata", "labels"}) &&
         is_same({"metadata", "annotations"}) && is_same({"status", "resourceClaimStatuses"});
}

}  // namespace

size_t Scheduler::bytes() const {
  return board_.bytes() + untried_.bytes() + parked_.bytes() + retries_.bytes();
}

// True if the Pod waits outside the window.
bool Scheduler::defer(const api::Object& object, const api::Object* before) {
  const bool has_room = window_bytes_ < window_bytes_max_;
  if (has_room && untried_.empty() && parked_.empty() && retries_.empty()) return false;
  const PodRank rank = PodRank::of(object);
  if (queued_.contains(rank.pod) || stuck_.contains(rank.pod) ||
      contains(object.after_metadata(), "\"nominatedNodeName\""))
    return false;
  const bool is_parked = parked_.contains(rank) || retries_.contains(rank);
  if (is_parked && before != nullptr && asks_for_the_same(*before, object)) return true;
  drop_deferred(object);
  if (has_room && untried_.empty()) return false;
  const bool was_refused =
      before == nullptr && contains(object.after_metadata(), R"("reason":"Unschedulable")");
  (was_refused ? retries_ : untried_).add(rank);
  clock_.at_turn_end(*this);
  return true;
}

void Scheduler::drop_deferred(const api::Object& pod) {
  if (untried_.empty() && parked_.empty() && retries_.empty()) return;
  const PodRank rank = PodRank::of(pod);
  for (PodBacklog* backlog : {&untried_, &parked_, &retries_})
    backlog->remove(rank);
}

// A Pod outside the window is more important than all within it.
bool Scheduler::is_outranked() const {
  return !queue_.empty() && untried_.has_priority_above(queue_.begin()->what.shape->needs.priority);
}

// Pods that were refused before get a part of each refill, and pause in between.
void Scheduler::refill_window() {
  if (!queue_.empty() && !is_outranked()) return;
  if (retries_.empty() && std::exchange(is_pass_due_, false)) {
    std::swap(parked_, retries_);
    parked_wants_ = 0;
  }
  const auto take = [this](PodBacklog& backlog, size_t count) {
    size_t taken = 0;
    for (; taken < count && !backlog.empty() && (taken == 0 || window_bytes_ < window_bytes_max_);
         ++taken) {
      const PodName name = *backlog.take();
      const api::ObjectRef object = client_.state().get(api::kPod, name.ns, name.name);
      if (!object || object->deleting() || !api::node_of(*object).empty()) continue;
      const api::ObjectWork work("scheduler", *object);
      json::Tree tree;
      if (work.is_quarantined()) continue;
      const json::Node pod = api::parse_unmanaged(object->text(), tree);
      if (api::has_ended(pod)) continue;
      consider(name, *object, pod, &backlog == &retries_);
    }
    return static_cast<int64_t>(taken);
  };
  take(untried_, kNewPodsPerRefill);
  if (!retries_.empty() && !retry_pacer_.is_pausing())
    retry_pacer_.pause(kPausePerRetry * take(retries_, kRetriesPerRefill));
}

void Scheduler::plan_refill() {
  if (!untried_.empty())
    clock_.at_turn_end(*this);
  else if (!retries_.empty() || (is_pass_due_ && !parked_.empty()))
    retry_pacer_.request();
}

// The Pods in the window are the first to get room that becomes free, so the least important leave
// it first. Among equals, those that have had their turn in a pass go, and those refused lately
// stay.
void Scheduler::park_stuck_pods() {
  const auto is_full = [this] {
    return window_bytes_ > window_bytes_max_ / 2 && stuck_.size() > kStuckPodsMin;
  };
  const auto priority_of = [](const auto& each) { return each.second.what.shape->needs.priority; };
  const auto may_park = [this](const auto& each) {
    const PodName& name = each.first;
    return !queued_.contains(name) && !nominees_.contains(name) && board_.placed(name) == nullptr;
  };
  const std::vector<PodName> retried = std::exchange(retried_, {});
  while (is_full()) {
    std::optional<int64_t> lowest;
    for (const auto& each : stuck_) {
      if ((!lowest || priority_of(each) < *lowest) && may_park(each)) lowest = priority_of(each);
    }
    if (!lowest) return;
    const auto park = [&](std::map<PodName, Stuck>::iterator at) {
      if (priority_of(*at) != *lowest || !may_park(*at)) return std::next(at);
      const auto& [name, stuck] = *at;
      parked_.add({name, *lowest, stuck.what.created});
      parked_wants_ |= stuck.helped_by;
      is_pass_due_ = is_pass_due_ || stuck.is_unreported || is_helped(stuck);
      return stuck_.erase(at);
    };
    for (const PodName& name : retried) {
      if (const auto at = stuck_.find(name); at != stuck_.end() && is_full()) park(at);
    }
    auto at = stuck_.upper_bound(last_parked_);
    for (size_t left = stuck_.size(); left > 0 && is_full(); --left) {
      if (at == stuck_.end()) at = stuck_.begin();
      last_parked_ = at->first;
      at = park(at);
    }
  }
}

// A node that has so many Pods is full, whatever they ask for.
bool Scheduler::has_room_to_count(std::string_view node) const {
  const BoardNode* known = board_.node(node);
  return known != nullptr && known->offer.pods < std::max(known->offer.pods_max, kCountedPodsMin);
}

// Returns whether it has come to the end. Otherwise `after` is the last Pod that it has looked at.
bool Scheduler::count_pods_of(const std::string& node, std::optional<api::Key>& after) {
  bool is_full = false;
  const std::optional<api::Key> first = after;
  api::for_each_related_key(
      client_.state(), api::related(api::Relation::kPodOnNode, {node}), first ? &*first : nullptr,
      [&](const api::Key& key) {
        if (board_.placed({key.ns, key.name}) == nullptr) {
          is_full = !has_room_to_count(node);
          if (is_full) return false;
          if (const api::ObjectRef pod = client_.state().get(api::kPod, key.ns, key.name))
            on_found(pod);
        }
        after = key;
        return true;
      });
  return !is_full;
}

void Scheduler::count_surplus_pods() {
  for (const std::string& node : std::exchange(nodes_to_recount_, {})) {
    if (!has_room_to_count(node)) continue;
    std::optional<api::Key> after = overfull_nodes_[node];
    bool is_done = !after || count_pods_of(node, after);
    if (is_done) {
      after.reset();
      is_done = count_pods_of(node, after);
    }
    if (is_done)
      overfull_nodes_.erase(node);
    else
      overfull_nodes_[node] = std::move(after);
  }
}

}  // namespace coracle::scheduler
