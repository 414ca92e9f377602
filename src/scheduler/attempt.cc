// SPDX-License-Identifier: GPL-2.0-or-later
// One try to place one pod, and what comes of it.
#include <algorithm>
#include <utility>

#include "api/conditions.h"
#include "api/skim.h"
#include "base/backoff.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "base/metrics.h"
#include "scheduler/scheduler.h"

namespace coracle::scheduler {

namespace {

// Upstream's podInitialBackoffSeconds and podMaxBackoffSeconds.
constexpr Backoff kPodBackoff(seconds(1), seconds(10));
constexpr Duration kTellAgain = minutes(5);
constexpr size_t kUntriedMany = 256;
constexpr size_t kToldPerTurn = 64;
constexpr size_t kBoundMax = 8192;  // whose Events wait; of more nothing is told

constinit metrics::Family schedule_attempts({metrics::Endpoint::kServer, metrics::Type::kCounter,
                                             "scheduler_schedule_attempts_total",
                                             "Attempts to schedule a Pod, by result.",
                                             "profile,result"});
constinit metrics::Family algorithm_durations({metrics::Endpoint::kServer,
                                               metrics::Type::kHistogram,
                                               "scheduler_scheduling_algorithm_duration_seconds",
                                               "Time to choose a node."});
constinit metrics::Family preemption_attempts({metrics::Endpoint::kServer, metrics::Type::kCounter,
                                               "scheduler_preemption_attempts_total",
                                               "Searches for Pods to preempt."});

}  // namespace

void Scheduler::schedule(const Waiting& next) {
  const Attempt attempt{next.pod, next.what};
  board_.tidy();
  const std::vector<PodName> hidden = hide_nominees(attempt);
  const auto nominee = nominees_.find(next.pod);
  const BoardNode* nominated =
      nominee == nominees_.end() ? nullptr : board_.node(nominee->second.node);
  const Wall began = clock_.wall();  // only this clock advances within a turn
  const Choice choice = choose(board_, attempt.shape, start_, next.what.profile, nominated);
  algorithm_durations.observe({}, clock_.wall() - began);
  schedule_attempts.add(
      {next.what.profile->name, choice.node == nullptr ? "unschedulable" : "scheduled"});
  if (!board_.nodes().empty()) start_ = (start_ + choice.looked_at) % board_.nodes().size();
  if (choice.node == nullptr)
    fail(attempt, choice);
  else
    place(attempt, std::string(choice.node->offer.name));
  for (const PodName& name : hidden) {
    const auto left = nominees_.find(name);
    if (left == nominees_.end() || std::exchange(left->second.seated, true)) continue;
    board_.seat(left->second);
  }
}

// Room that others were made to leave for a pod at least as important is not given to this one;
// what less important ones wait for is, and its own.
std::vector<PodName> Scheduler::hide_nominees(const Attempt& attempt) {
  const int64_t priority = attempt.shape.needs.priority;
  std::vector<PodName> hidden;
  if (!nominated_.empty() && nominated_.begin()->first < priority) {
    for (const auto& [name, nominee] : nominees_) {
      if (nominee.shape->needs.priority < priority) hidden.push_back(name);
    }
  }
  if (nominees_.contains(attempt.name)) hidden.push_back(attempt.name);
  for (const PodName& name : hidden) {
    Nominee& nominee = nominees_.find(name)->second;
    if (std::exchange(nominee.seated, false)) board_.lift(nominee);
  }
  return hidden;
}

void Scheduler::place(const Attempt& attempt, const std::string& node) {
  std::optional<Reserving> claims;
  if (!attempt.shape.resource_claims.empty()) claims = allocate_claims(attempt, *board_.node(node));
  const bool ready = !claims && (attempt.shape.needs.claims.empty() ||
                                 prepare_volumes(attempt, *board_.node(node)));
  // Counts at once: the next pod sees it. It is nobody's guest any more.
  dismiss(attempt.name, node);
  note_successor(attempt.shape);
  board_.place(
      {attempt.name, node, &attempt.shape, rfc3339(clock_.wall()), false, attempt.what.version});
  help(kPodPlaced);
  retry_due_ = true;  // there may be room for more
  if (claims) reserve_next(std::move(*claims));
  if (ready) bind(attempt.name, attempt.what.uid, node);
}

void Scheduler::bind(const PodName& name, const std::string& uid, const std::string& node) {
  api::Call call;
  call.subresource = api::Subresource::kBinding;
  call.key = {&api::kPod, name.ns, name.name};
  call.body = join({R"({"kind":"Binding","apiVersion":"v1","metadata":{"name":")", name.name,
                    R"(","namespace":")", name.ns, R"(","uid":")", uid,
                    R"("},"target":{"kind":"Node","name":")", node, "\"}}"});
  call.expected_uid = uid;
  bindings_[submit(std::move(call))] = {name, uid, node};
}

api::EventRecorder& Scheduler::events_by(std::string_view profile) {
  const std::string name(profile);
  return events_.try_emplace(name, client_, clock_, random_, api::EventSource{name, {}})
      .first->second;
}

api::EventRecorder& Scheduler::events_of(const api::Object& pod) {
  return events_by(api::skim(pod.text(), {"spec", "schedulerName"}));
}

uint64_t Scheduler::submit(api::Call call) {
  ++under_way_;
  calls_ +=
      client_.submit(std::move(call), [this, token = next_token_](Result<api::ObjectRef> answer) {
        on_answer(token, std::move(answer));
      });
  return next_token_++;
}

void Scheduler::on_answer(uint64_t token, Result<api::ObjectRef> answer) {
  --under_way_;
  if (overdue_ > 0) --overdue_;
  if (const auto verdict = verdicts_.extract(token); verdict && !answer)
    try_again(verdict.mapped());
  if (!queue_.empty())
    clock_.at_turn_end(*this);
  else
    plan_refill();
  if (on_claim_answer(token, answer)) return;
  if (on_volume_answer(token, answer) || on_eviction_answer(token, answer)) return;
  const auto found = bindings_.find(token);
  if (found == bindings_.end()) {
    if (!answer && answer.error().code != Code::kConflict &&
        answer.error().code != Code::kNotFound) {
      log_api_error("scheduler: API request failed", answer.error());
    }
    return;
  }
  Binding binding = std::move(found->second);
  bindings_.erase(found);
  if (answer && bound_.size() < kBoundMax)
    bound_.emplace_back(std::move(binding.pod), std::move(binding.node));
  if (bindings_.empty()) clock_.at_turn_end(*this);
  if (answer) return;
  log_api_error("scheduler: cannot bind the pod", answer.error(), {kv("pod", binding.pod.name)});
  report_refused(binding, std::move(answer.error()).with("binding rejected"));
}

// An Event costs as much as a binding: they wait while pods do. When some are written it goes on
// (on_change): the recorder remembers only so many that are under way.
void Scheduler::tell_bound() {
  if (telling_ || !bindings_.empty()) return;
  for (size_t i = 0; i < kToldPerTurn && !bound_.empty(); ++i) {
    const auto [pod, node] = std::move(bound_.front());
    bound_.pop_front();
    const api::ObjectRef object = client_.state().get(api::kPod, pod.ns, pod.name);
    if (!object) continue;
    telling_ = true;
    events_of(*object).normal(
        *object, "Scheduled",
        join({"Successfully assigned ", pod.ns, "/", pod.name, " to ", node}));
  }
}

// It may be bound all the same, by somebody else or by a call that timed out, or its name be
// another pod's: then the board follows their changes. Otherwise it is tried again after a
// back-off, whether something helps or not.
void Scheduler::report_refused(const Binding& binding, const Error& error) {
  const api::ObjectRef object = client_.state().get(api::kPod, binding.pod.ns, binding.pod.name);
  if (!object || object->uid() != binding.uid || !api::node_of(*object).empty()) return;
  if (board_.release(binding.pod)) help(kPodGone);
  if (object->deleting()) return;
  json::Tree tree;
  const json::Node pod = object->parse(tree);
  Candidate what = read(*object, pod);
  if (const std::string_view node = pod["status"]["nominatedNodeName"].string(); !node.empty())
    nominate(binding.pod, *what.shape, node);
  back_off(binding.pod, std::move(what));
  try_again(binding.pod);
  if (error.code == Code::kConflict || error.code == Code::kNotFound) return;
  events_of(*object).warning(*object, "FailedScheduling", error.message);
  set_condition(
      binding.pod, object, pod,
      {"SchedulerError", error.message, std::string(pod["status"]["nominatedNodeName"].string())});
}

Scheduler::Stuck& Scheduler::back_off(const PodName& name, Candidate what) {
  Stuck& stuck = stuck_[name];
  stuck.not_before = clock_.now() + kPodBackoff.after(++stuck.attempts);
  stuck.helps_seen = helps_;
  stuck.what = std::move(what);
  return stuck;
}

// After its back-off, whether something helps or not.
void Scheduler::try_again(const PodName& name) {
  const auto stuck = stuck_.find(name);
  if (stuck == stuck_.end())
    is_pass_due_ = !parked_.empty();
  else
    stuck->second.helped_by = kAnyHelp;
  retry_due_ = true;
  clock_.at_turn_end(*this);
}

void Scheduler::fail(const Attempt& attempt, const Choice& choice) {
  const api::ObjectRef object = client_.state().get(api::kPod, attempt.name.ns, attempt.name.name);
  if (!object) return;
  Stuck& stuck = back_off(attempt.name, attempt.what.clone());
  stuck.helped_by = choice.helped_by;
  Verdict verdict{"Unschedulable", choice.message, {}};
  if (board_.nodes().empty()) {
    dismiss(attempt.name);
  } else if (awaits_victims(attempt, choice)) {
    verdict.node = nominees_.find(attempt.name)->second.node;
    verdict.message += " preemption: not eligible due to a terminating pod on the nominated node.";
  } else {
    preemption_attempts.add();
    const Preemption preemption = find_victims(board_, attempt.shape, choice, client_.state(),
                                               static_cast<size_t>(next_token_));
    verdict.node = preemption.node;
    if (preemption.node.empty()) {
      dismiss(attempt.name);
      stuck.helped_by |= preemption.helped_by;
      verdict.message += " " + preemption.message;
    } else {
      evict(attempt, preemption);
    }
  }
  if (verdict.node.empty()) release_claims(attempt);
  // The node that is made free may be lost meanwhile.
  if (!verdict.node.empty()) stuck.helped_by |= kPodGone | kNodeTaints | kNodeGone;
  stuck.helps_seen = helps_;  // room that it gave up itself is for others
  wanted_ |= stuck.helped_by;
  if (attempt.what.is_retried) retried_.push_back(attempt.name);
  report_unschedulable(attempt.name, object, verdict);
}

// The message counts nodes, so each change of a Node would rewrite all pending Pods. That wears the
// flash, and displaces the history that lists and watches need.
void Scheduler::report_unschedulable(const PodName& name,
                                     const api::ObjectRef& object,
                                     const Verdict& verdict) {
  json::Tree tree;
  const json::Node pod = object->parse(tree);
  const Difference difference = compare(pod, verdict);
  Stuck& stuck = stuck_.find(name)->second;
  // A report costs far more than a try, and many Pods may wait for their first.
  stuck.is_report_due = stuck.is_unreported =
      difference == Difference::kMore && verdict.node.empty() && untried_.size() > kUntriedMany;
  if (stuck.is_unreported) {
    if (!timer_->armed()) timer_->arm(clock_.now() + kDeferredReportInterval);
    return;
  }
  if (difference == Difference::kNone && (stuck.what.is_retried || clock_.now() < stuck.tell_again))
    return;
  if (difference != Difference::kMore) {
    if (!repeated_reports_.allows({}, clock_.now())) {
      stuck.is_report_due = true;
      if (!timer_->armed()) timer_->arm(clock_.now() + kDeferredReportInterval);
      return;
    }
    repeated_reports_.spend({}, clock_.now());
  }
  set_condition(name, object, pod, verdict);
  stuck.tell_again = clock_.now() + kTellAgain;
  events_of(*object).warning(*object, "FailedScheduling", verdict.message);
}

// Its victims are still on their way out: more of them would not help, unless the node takes the
// pod no more (on one that died they stay for long).
bool Scheduler::awaits_victims(const Attempt& attempt, const Choice& choice) const {
  const auto nominee = nominees_.find(attempt.name);
  if (nominee == nominees_.end()) return false;
  const BoardNode* node = board_.node(nominee->second.node);
  if (std::ranges::find(choice.worth_trying, node) == choice.worth_trying.end()) return false;
  return std::ranges::any_of(node->pods, [&](const Placed* pod) {
    return pod->deleting && pod->shape->needs.priority < attempt.shape.needs.priority;
  });
}

void Scheduler::evict(const Attempt& attempt, const Preemption& preemption) {
  LOG(kInfo, "scheduler: preempting", kv("pod", attempt.name.name), kv("node", preemption.node),
      kv("victims", preemption.victims.size()));
  nominate(attempt.name, attempt.shape, preemption.node);
  for (const PodName& victim : preemption.victims)
    evict_one(attempt, victim, preemption.node);
  // Less important pods that waited for the same room look elsewhere.
  std::vector<PodName> outdone;
  for (const auto& [name, nominee] : nominees_) {
    if (nominee.node == preemption.node &&
        nominee.shape->needs.priority < attempt.shape.needs.priority)
      outdone.push_back(name);
  }
  for (const PodName& name : outdone)
    withdraw(name);
}

void Scheduler::evict_one(const Attempt& attempt, const PodName& victim, const std::string& node) {
  const api::ObjectRef object = client_.state().get(api::kPod, victim.ns, victim.name);
  if (!object || object->deleting()) return;
  json::Tree tree;
  constexpr std::string_view kReason = "PreemptionByScheduler";
  const json::Node known = api::find_condition(object->parse(tree)["status"], "DisruptionTarget");
  if (known["reason"].string() != kReason) {
    json::Tree status_tree;
    const json::Node status = status_tree.make_object();
    api::set_condition(
        status,
        {"DisruptionTarget", "True", kReason,
         join({attempt.what.profile->name, ": preempting to accommodate a higher priority pod"})},
        clock_.wall());
    patch_status(victim, object, status);
  }
  api::Call call;
  call.verb = api::CallVerb::kDelete;
  call.key = {&api::kPod, victim.ns, victim.name};
  call.expected_uid = std::string(object->uid());
  evictions_[submit(std::move(call))] = {
      attempt.name, attempt.what.profile->name,
      join({"Preempted by pod ", attempt.what.uid, " on node ", node})};
}

// If a victim may not go (a policy forbids it), nothing will happen that the pod could wait for.
bool Scheduler::on_eviction_answer(uint64_t token, const Result<api::ObjectRef>& answer) {
  const auto found = evictions_.find(token);
  if (found == evictions_.end()) return false;
  const Eviction eviction = std::move(found->second);
  evictions_.erase(found);
  if (!answer)
    try_again(eviction.by);
  else if (*answer)
    events_by(eviction.profile).normal(**answer, "Preempted", eviction.message);
  return bool{answer};  // what was refused is logged
}

void Scheduler::withdraw(const PodName& name) {
  dismiss(name);
  const api::ObjectRef object = client_.state().get(api::kPod, name.ns, name.name);
  if (!object) return;
  json::Tree tree;
  const json::Node status = tree.make_object();
  status.set_null("nominatedNodeName");
  patch_status(name, object, status);
  try_again(name);
}

Scheduler::Difference Scheduler::compare(json::Node pod, const Verdict& verdict) {
  const json::Node before = api::find_condition(pod["status"], "PodScheduled");
  if (before["status"].string() != "False" || before["reason"].string() != verdict.reason ||
      before["observedGeneration"].integer() != pod["metadata"]["generation"].integer() ||
      pod["status"]["nominatedNodeName"].string() != verdict.node)
    return Difference::kMore;
  return before["message"].string() == verdict.message ? Difference::kNone : Difference::kMessage;
}

void Scheduler::set_condition(const PodName& name,
                              const api::ObjectRef& object,
                              json::Node pod,
                              const Verdict& verdict) {
  if (compare(pod, verdict) == Difference::kNone) return;
  const json::Node before = api::find_condition(pod["status"], "PodScheduled");
  json::Tree tree;
  const json::Node status = tree.make_object();
  if (before) status.array("conditions").append(before);  // for its time, if it has one
  api::set_condition(status, {"PodScheduled", "False", verdict.reason, verdict.message},
                     clock_.wall());
  if (!verdict.node.empty())
    status.set("nominatedNodeName", verdict.node);
  else if (!pod["status"]["nominatedNodeName"].string().empty())
    status.set_null("nominatedNodeName");
  verdicts_[patch_status(name, object, status)] = name;
}

uint64_t Scheduler::patch_status(const PodName& name,
                                 const api::ObjectRef& object,
                                 json::Node status) {
  const auto generation = parse_signed(api::skim_value(object->text(), {"metadata", "generation"}));
  for (const json::Node condition : status["conditions"])
    condition.set("observedGeneration", generation.value_or(0));
  json::Tree tree;
  tree.make_object().set("status", status);
  api::Call call;
  call.verb = api::CallVerb::kStrategicMergePatch;
  call.subresource = api::Subresource::kStatus;
  call.key = {&api::kPod, name.ns, name.name};
  call.body = json::write(tree.root());
  call.expected_uid = std::string(object->uid());
  return submit(std::move(call));
}

}  // namespace coracle::scheduler
