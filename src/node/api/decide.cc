// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/decide.h"

#include <algorithm>

#include "api/pod/pod_phase.h"
#include "node/api/restart_rules.h"
#include "node/api/spec.h"

namespace coracle::node {

namespace {

constexpr Duration kGraceMin = seconds(2);  // upstream minimumGracePeriodInSeconds

bool succeeded(const ContainerState& state) {
  return state.run == RunState::kTerminated && state.ended && state.ended->exit_code == 0;
}

bool init_done(const ContainerSpec& spec, const ContainerState& state) {
  if (!spec.sidecar) return succeeded(state);
  return state.start_probed &&
         (state.run == RunState::kRunning || state.attempt > 0 || state.ended);
}

class Decider {
 public:
  Decider(json::Node pod, const PodRecord& record, Mono now)
      : pod_(pod),
        record_(record),
        now_(now),
        specs_(containers_of(pod)) {}

  Decision run() {
    switch (record_.phase) {
      case Phase::kNew:
        fresh();
        break;
      case Phase::kSettingUp:
        setting_up();
        break;
      case Phase::kRunning:
        running();
        break;
      case Phase::kStopping:
        stopping();
        break;
      case Phase::kEnded:
        ended();
        break;
      case Phase::kRemoved:
        break;
    }
    return std::move(decision_);
  }

 private:
  void fresh();
  void setting_up();
  void running();
  void stopping();
  void shutting_down();
  bool stop_containers();
  void restart_all();
  void ended();
  bool past_deadline();
  bool init_phase();
  void start_ephemeral();
  void keep_sidecars(size_t before);
  void main_phase();
  void consider_start(size_t index);
  void consider_stop(size_t index);

  const ContainerState& state(size_t index) const { return record_.containers[index]; }
  void act(ActionType type, size_t container = 0) {
    decision_.actions.push_back({type, container, Phase::kNew, {}, {}});
  }
  void move(Phase to) { decision_.actions.push_back({ActionType::kMove, 0, to, {}, {}}); }
  void wake(Mono at) {
    if (!decision_.again_at || at < *decision_.again_at) decision_.again_at = at;
  }

  json::Node pod_;
  const PodRecord& record_;
  Mono now_;
  std::vector<ContainerSpec> specs_;
  Decision decision_;
};

// --- Phases

void Decider::fresh() {
  if (must_stop(pod_, record_)) return move(Phase::kEnded);
  if (record_.shutdown_by) return;
  const std::string what = unsupported_feature(pod_);
  if (!what.empty()) {
    decision_.actions.push_back({ActionType::kFail, 0, Phase::kNew, "Unsupported", what});
    return;
  }
  if (past_deadline()) return;
  if (has_finished(pod_, record_)) return move(Phase::kEnded);
  if (now_ < record_.retry_at) return wake(record_.retry_at);
  act(ActionType::kCreateSandbox);
}

void Decider::setting_up() {
  if (must_stop(pod_, record_)) move(Phase::kStopping);
}

void Decider::running() {
  if (must_stop(pod_, record_)) return move(Phase::kStopping);
  if (record_.shutdown_by) return shutting_down();
  if (past_deadline()) return;
  if (record_.restarts_all) return restart_all();
  for (size_t i = 0; i < specs_.size(); ++i)
    consider_stop(i);
  start_ephemeral();
  if (init_phase()) main_phase();
}

// As upstream: no preStop and no grace period.
void Decider::restart_all() {
  bool alive = false;
  for (size_t i = 0; i < specs_.size(); ++i) {
    if (specs_[i].ephemeral || !state(i).alive()) continue;
    alive = true;
    if (!state(i).killed) act(ActionType::kKill, i);
  }
  if (!alive) act(ActionType::kResetAll);
}

void Decider::stopping() {
  if (!stop_containers()) return;
  act(ActionType::kEndSandbox);
  move(Phase::kEnded);
}

// The phase stays, so that the Pod starts again at the next boot. One that is never restarted
// fails: an exit code of 0 after the signal does not mean that its work is done.
void Decider::shutting_down() {
  if (restart_policy(pod_) == RestartPolicy::kNever &&
      std::ranges::any_of(record_.containers, &ContainerState::alive)) {
    decision_.actions.push_back({ActionType::kFail, 0, Phase::kNew, std::string(kShutdownReason),
                                 std::string(kShutdownMessage)});
  } else if (stop_containers()) {
    act(ActionType::kEndSandbox);
  }
}

// Main containers end first, then sidecars, the last one first. Every preStop runs at once: only
// the signal waits for its turn (upstream terminationOrdering). True when none is left.
bool Decider::stop_containers() {
  bool alive = false;
  for (const bool sidecars : {false, true}) {
    for (size_t i = specs_.size(); i-- > 0;) {
      const ContainerState& at = state(i);
      if (specs_[i].sidecar != sidecars || !at.alive()) continue;
      if (!sidecars || !alive)
        consider_stop(i);
      else if (at.run == RunState::kRunning && !at.stopped_at &&
               specs_[i].node["lifecycle"]["preStop"])
        act(ActionType::kStop, i);
      alive = true;
    }
  }
  return !alive;
}

void Decider::ended() {
  if (record_.gone) return move(Phase::kRemoved);
  if (is_deleting(pod_) && record_.final_stored) act(ActionType::kDelete);
}

// --- Parts

// Upstream pkg/kubelet/active_deadline.go.
bool Decider::past_deadline() {
  const json::Node limit = pod_["spec"]["activeDeadlineSeconds"];
  if (!limit.is_integer()) return false;
  const Mono at = record_.started_mono + seconds(std::clamp<int64_t>(limit.integer(), 0, 1 << 30));
  if (now_ < at) {
    wake(at);
    return false;
  }
  decision_.actions.push_back({ActionType::kFail, 0, Phase::kNew, "DeadlineExceeded",
                               "Pod was active on the node longer than the specified deadline"});
  return true;
}

// True when the main containers may run.
bool Decider::init_phase() {
  for (size_t i = 0; i < specs_.size() && specs_[i].init; ++i) {
    if (init_done(specs_[i], state(i))) continue;
    keep_sidecars(i);
    const ContainerState& at = state(i);
    if (at.run == RunState::kTerminated && !will_restart(pod_, specs_[i], at))
      move(Phase::kStopping);
    else if (!at.alive())
      consider_start(i);
    return false;
  }
  return true;
}

// Once, whatever else the pod is at; nothing starts them again, and nobody waits for them.
void Decider::start_ephemeral() {
  for (size_t i = 0; i < specs_.size(); ++i) {
    if (specs_[i].ephemeral && state(i).run == RunState::kWaiting) consider_start(i);
  }
}

void Decider::keep_sidecars(size_t before) {
  for (size_t i = 0; i < before; ++i) {
    if (specs_[i].sidecar && !state(i).alive()) consider_start(i);
  }
}

void Decider::main_phase() {
  bool any_left = false;
  size_t init_count = 0;
  for (size_t i = 0; i < specs_.size(); ++i) {
    if (specs_[i].init) {
      ++init_count;
      continue;
    }
    if (specs_[i].ephemeral) continue;
    const ContainerState& at = state(i);
    const bool over = at.run == RunState::kTerminated && !will_restart(pod_, specs_[i], at);
    any_left = any_left || !over;
    if (!over && !at.alive()) consider_start(i);
  }
  if (!any_left) return move(Phase::kStopping);
  keep_sidecars(init_count);
}

void Decider::consider_start(size_t index) {
  const ContainerState& at = state(index);
  const bool other_image = !at.image.empty() && at.image != specs_[index].node["image"].string();
  if (at.pulling && !other_image) return;
  if (now_ >= at.not_before || other_image) return act(ActionType::kStart, index);
  if (at.run == RunState::kTerminated && at.waiting_reason.empty())
    act(ActionType::kShowCrashLoop, index);
  if (at.show_back_off_at.ns > 0 && now_ >= at.show_back_off_at)
    act(ActionType::kShowImageBackOff, index);
  else if (at.show_back_off_at.ns > 0)
    wake(at.show_back_off_at);
  wake(at.not_before);
}

// A running pod's container that must go (liveness, changed image), step by step.
void Decider::consider_stop(size_t index) {
  const ContainerState& at = state(index);
  if (!at.alive()) return;
  const bool wanted =
      record_.phase == Phase::kStopping || record_.shutdown_by || !at.kill_reason.empty() ||
      (at.run == RunState::kRunning && at.image != specs_[index].node["image"].string());
  if (!wanted) return;
  if (!at.stopped_at) return act(ActionType::kStop, index);
  if (at.signal_due) return act(ActionType::kSignal, index);
  Mono deadline = stop_deadline(pod_, record_, index, *at.stopped_at);
  if (at.killed) return;
  // A hook that took it all leaves the container a moment for its signal.
  if (at.hook_until) deadline = std::max(deadline, *at.hook_until + kGraceMin);
  if (at.signalled_at) deadline = std::max(deadline, *at.signalled_at + kGraceMin);
  if (now_ >= deadline)
    act(ActionType::kKill, index);
  else
    wake(deadline);
}

Mono own_stop_deadline(json::Node pod, const PodRecord& record, size_t container, Mono told) {
  const Duration grace = grace_period(pod, record);
  if (record.gone) return told + grace;
  // Hard thresholds leave no time (upstream hardEvictionGracePeriod; a second is the least there
  // is).
  if (record.reason == "Evicted") return told + seconds(1);
  const ContainerState& at = record.containers[container];
  if (record.phase == Phase::kRunning && at.kill_grace_s) return told + seconds(*at.kill_grace_s);
  // Sidecars have what the others left of it (upstream terminationOrdering).
  if ((record.phase == Phase::kStopping || record.shutdown_by) &&
      containers_of(pod)[container].sidecar)
    return std::max(record.stopping_since + grace, told + kGraceMin);
  return told + grace;
}

}  // namespace

Decision decide(json::Node pod, const PodRecord& record, Mono now) {
  return Decider(pod, record, now).run();
}

// Others may declare a pod over, too: upstream tears it down (pod_workers.go).
bool must_stop(json::Node pod, const PodRecord& record) {
  return record.failed || record.gone || is_deleting(pod) || api::has_ended(pod);
}

Duration grace_period(json::Node pod, const PodRecord& record) {
  const Duration grace = seconds(grace_seconds(pod));
  if (!record.gone) return grace;
  return is_deleting(pod) ? std::min(grace, kGraceMin) : kGraceMin;
}

Mono stop_deadline(json::Node pod, const PodRecord& record, size_t container, Mono told) {
  const Mono own = own_stop_deadline(pod, record, container, told);
  if (!record.shutdown_by) return own;
  // A sidecar whose turn comes at the very end still has a moment for its signal.
  const Mono by = *record.shutdown_by;
  return std::min(own, std::max(told, std::clamp(told + kGraceMin, by, by + kGraceMin)));
}

bool will_restart(json::Node pod, const ContainerSpec& spec, const ContainerState& state) {
  if (!state.ended || spec.sidecar) return true;
  if (spec.ephemeral) return false;
  if (state.again) return true;
  const bool failed = state.ended->exit_code != 0;
  if (spec.init && !failed) return false;
  if (matching_rule(spec.node, state.ended->exit_code) != RestartRule::kNone) return true;
  switch (restart_policy(pod, spec.node)) {
    case RestartPolicy::kAlways:
      return true;
    case RestartPolicy::kOnFailure:
      return failed;
    case RestartPolicy::kNever:
      return false;
  }
  return false;
}

bool has_finished(json::Node pod, const PodRecord& record) {
  const std::vector<ContainerSpec> specs = containers_of(pod);
  for (size_t i = 0; i < specs.size(); ++i) {
    if (specs[i].ephemeral) continue;
    const ContainerState& at = record.containers[i];
    const bool is_final = at.ended && !will_restart(pod, specs[i], at);
    if (!specs[i].init && !is_final) return false;
    if (specs[i].init && is_final && at.ended->exit_code != 0 &&
        restart_policy(pod) == RestartPolicy::kNever)
      return true;
  }
  return !specs.empty();
}

bool is_initialized(json::Node pod, const PodRecord& record) {
  const std::vector<ContainerSpec> specs = containers_of(pod);
  for (size_t i = 0; i < specs.size() && i < record.containers.size(); ++i) {
    if (specs[i].init && !init_done(specs[i], record.containers[i])) return false;
  }
  return true;
}

}  // namespace coracle::node
