// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/memory/heap_guard.h"

#include <algorithm>

#include "api/credential_records.h"
#include "base/bytes.h"
#include "base/log.h"
#include "daemon/memory/largest_kind.h"

namespace coracle::daemon {
namespace {

using budget::Component;

constexpr size_t kChangesPerCheck = 16;       // at least, so that an idle server reads nothing
constexpr size_t kUnnoticedGrowthBytes = 16;  // as when a number gets more digits
constexpr Duration kCheckPause = milliseconds(50);
constexpr Duration kPoll = seconds(1);
constexpr Duration kRepeatAfter = minutes(1);
constexpr Duration kShortageLasts = kRepeatAfter * 2 + seconds(30);

}  // namespace

HeapGuard::HeapGuard(ServerState& state, ControlPlane& control_plane)
    : state_(state),
      control_plane_(control_plane),
      clock_(state.platform.clock()),
      budget_(state.platform.budget()),
      own_record_(api::record_name(api::kServerMemoryRecord, state.node_name())),
      condition_(control_plane.client(), clock_, state.node_name(), "MemoryShort"),
      update_(state.record_context(), *this),
      timer_(clock_.timer(*this)) {
  subscription_ += state_.store->subscribe({this, &HeapGuard::on_change});
  condition_.set({});
  on_pause_changed();
  timer_->arm(clock_.now() + kPoll);
}

// The record may report a shortage that has ended with a restart, or a pause that has changed.
void HeapGuard::renew_if_stale(const api::ObjectRef& object) {
  json::Tree tree;
  const json::Node record = api::parse_record(object, tree);
  if (record["paused"].boolean() == control_plane_.is_paused() &&
      (!problem_.empty() || record["problem"].string().empty()))
    return;
  is_record_current_ = false;
  timer_->arm(clock_.now() + kPoll);
}

void HeapGuard::on_pause_changed() {
  renew_if_stale(state_.store->get(api::kConfigMap, api::kRecordNamespace, own_record_));
}

void HeapGuard::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool is_record = api::is_record(object.kind(), object.ns(), object.name());
  if (is_record && object.name() == own_record_) {
    renew_if_stale(change.after);
  } else if (is_record && object.name()
                              .substr(api::kRecordPrefix.size())
                              .starts_with(api::kServerMemoryRecord)) {
    json::Tree tree;
    const std::string_view problem = api::parse_record(change.after, tree)["problem"].string();
    const bool is_over = problem.empty() || change.type == api::ChangeType::kDeleted;
    others_[std::string(object.name())] = {std::string(problem),
                                           clock_.now() + (is_over ? Duration() : kShortageLasts)};
    apply_shortages();
  }
  const size_t before = change.before ? change.before->text().size() : 0;
  if (const size_t after = object.text().size();
      after > before + kUnnoticedGrowthBytes || before == 0)
    changes_ += 1 + (after - before) / 4096;
  if (changes_ >= kChangesPerCheck && clock_.now() >= check_at_) check();
}

void HeapGuard::on_alarm(port::Timer&) {
  check();
}

// Without what requests and the present plan hold, which have limits of their own and end soon.
uint64_t HeapGuard::measure() {
  budget::Shares& shares = budget_.shares;
  const store::Store::Figures figures = state_.store->figures();
  shares.set_used(Component::kStore, figures.memory_bytes);
  shares.set_used(Component::kIndex, figures.index_bytes);
  control_plane_.note_memory_use(shares);
  const uint64_t heap = budget_.measure_heap();
  return heap - std::min<uint64_t>(
                    heap, shares.used_by(Component::kRequests) + shares.used_by(Component::kPlans));
}

void HeapGuard::check() {
  changes_ = 0;
  check_at_ = clock_.now() + kCheckPause;
  if (budget_.heap_bytes == nullptr) return;
  const uint64_t high = budget_.held_bytes_max();
  const uint64_t limit = problem_.empty() ? high : high / 10 * 9;
  uint64_t held = measure();
  if (held > limit) {
    static_cast<void>(
        budget_.has_free_memory(budget_.process_bytes_max / 4 * 3));  // returns free pages
    held = measure();
  }
  control_plane_.offer_plan_memory(
      static_cast<size_t>(std::min<uint64_t>(high - std::min(high, held), SIZE_MAX / 2)));
  if (held <= limit && !problem_.empty()) {
    LOG(kInfo, "daemon: there is memory for new objects again");
    announce({});
  } else if (held > limit && (problem_.empty() || clock_.now() >= announce_at_)) {
    const bool is_new = problem_.empty();
    const std::string advice = count_objects(*state_.store, budget_.shares).advice;
    announce(join({"server ", state_.node_name(),
                   " is short of memory, so no objects can be created. It holds ",
                   std::to_string(held >> 20), " MiB, and its share \"",
                   budget_.shares.furthest_over_share().name, "\" is the furthest exceeded",
                   advice.empty() ? "" : ". ", advice}));
    if (is_new) LOG(kError, "daemon: refusing new objects", kv("error", problem_));
  }
  if (!is_record_current_ && !update_.is_running()) {
    is_record_current_ = true;
    update_.start(own_record_);
  }
  apply_shortages();
}

void HeapGuard::announce(std::string problem) {
  problem_ = std::move(problem);
  announce_at_ = clock_.now() + kRepeatAfter;
  condition_.set(problem_);
  is_record_current_ = state_.store->membership().members().size() == 1;
}

// Each repetition is a change, by which the others know that this server lives.
Result<std::string> HeapGuard::revise(json::Node record) {
  json::Tree tree;
  tree.make_object().set("problem", problem_);
  tree.root().set("paused", control_plane_.is_paused());
  tree.root().set("serial", record["serial"].integer() + 1);
  return json::write(tree.root());
}

void HeapGuard::on_updated(Result<> outcome) {
  if (!outcome) is_record_current_ = false;
  apply_shortages();
}

void HeapGuard::apply_shortages() {
  std::erase_if(others_, [this](const auto& each) { return each.second.until <= clock_.now(); });
  control_plane_.refuse_creates(
      !problem_.empty() || others_.empty() ? problem_ : others_.begin()->second.problem);
  if (!problem_.empty() || !others_.empty() || !is_record_current_ || !state_.store->is_indexed())
    timer_->arm(clock_.now() + kPoll);
}

}  // namespace coracle::daemon
