// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_actor.h"

#include <algorithm>
#include <utility>

#include "api/pod/pod_phase.h"
#include "api/quarantine/quarantine.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "node/api/restart_rules.h"
#include "node/api/static_manifests.h"
#include "node/api/sysctls.h"
#include "node/device/devices.h"

namespace coracle::node {

namespace {

constexpr size_t kRoundsMax = 16;  // of deciding in one turn; more would be a bug, not work
constexpr Duration kSandboxEndPoll = milliseconds(500);
constexpr Duration kSandboxEndWaitMax = seconds(30);  // A shim is killed well before that.
constexpr ptrdiff_t kPodsInTransitMax = 16;
constexpr Duration kTransitCountsFor = seconds(5);  // One that hangs delays no other.
constexpr Duration kTransitPoll = milliseconds(50);
constexpr Duration kQuietStart = milliseconds(250);
constexpr Duration kQuietRestart = seconds(1);  // a kubelet looks at its containers no more often

}  // namespace

PodActor::PodActor(const PodDependencies& dependencies, PodRecord record)
    : dependencies_(dependencies),
      context_(dependencies.context, std::move(record), *this) {
  recall_start();
  ended_at_ = record_.stopping_since = context_.now();
  for (ContainerState& state : record_.containers)
    state.not_before = context_.now();
  record_.last_ip = record_.ip;
}

// The time of day may have been set since: it counts only after a reboot.
void PodActor::recall_start() {
  const std::string boot = node_.machine.boot_id + " ";
  const Duration age = node_.ports.clock.wall() - record_.started;
  record_.started_mono = context_.now() + Duration{-std::max<int64_t>(age.ns, 0)};
  if (record_.since.starts_with(boot)) {
    record_.started_mono.ns = parse_signed(std::string_view(record_.since).substr(boot.size()))
                                  .value_or(record_.started_mono.ns);
  } else if (!record_.since.empty()) {
    forget_back_off(record_);
    boot_turn_.emplace(static_cast<StepQueue::Member&>(*this));
  }
  record_.since = join({boot, std::to_string(record_.started_mono.ns)});
}

bool PodActor::removed() const {
  return record_.phase == Phase::kRemoved && !sandbox_.exists() && !needs_clean_up_ &&
         !context_.jobs.is_pending() && !sandbox_.is_removing_link();
}

bool PodActor::uses_volumes() const {
  return sandbox_.exists() || volumes_.has_jobs() || starter_.is_preparing() ||
         (record_.phase > Phase::kNew && record_.phase < Phase::kEnded);
}

// A CSI driver must outlast the Pods whose volumes it unmounts.
bool PodActor::is_critical() const {
  const auto tree = context_.tree();
  return context_.object && (is_critical_pod(tree->root) || mounts_kubelet_path(tree->root));
}

// --- Inputs

void PodActor::see(api::ObjectRef pod) {
  const bool is_first = !std::exchange(context_.object, std::move(pod));
  volumes_.on_pod_changed();
  const auto tree = context_.tree();
  const json::Node seen = tree->root;
  if (record_.name.empty()) {  // a torn record whose Pod the state did not hold at the start
    record_.ns = context_.object->ns();
    record_.name = context_.object->name();
    record_.started = node_.ports.clock.wall();
    record_.since.clear();
    recall_start();
  }
  align(record_, seen);
  if (is_first && record_.phase < Phase::kEnded)
    recall_runs(record_, seen, node_.ports.clock.wall());
  context_.schedule();
  if (!std::exchange(spared_, false) || record_.gone) return;
  probes_.take_readiness(seen["status"]);
  if (!sandbox_.is_adopting()) resume(seen);
}

void PodActor::lose() {
  record_.gone = true;
  context_.schedule();
}

void PodActor::state_confirmed() {
  volumes_.tokens().renew_placeholders();
  context_.schedule();
}

void PodActor::wake_if_blocked() {
  if (blocked_) context_.schedule();
}

void PodActor::object_changed(const api::Kind& kind, std::string_view name) {
  if (!context_.object) return;
  const auto tree = context_.tree();
  const json::Node pod = tree->root;
  if (&kind == &api::kSecret && names_pull_secret(pod, name)) starter_.retry_images();
  if (!refers_to(pod, kind, name)) return;
  starter_.on_source_changed();
  volumes_.on_source_changed();
  context_.schedule();
}

void PodActor::volumes_changed() {
  starter_.on_source_changed();
  volumes_.mounts().on_changed();
  context_.schedule();
}

void PodActor::remount() {
  if (record_.shutdown_by && !changes_address_) return;
  context_.warn("SandboxChanged", "A volume has stopped working; restarting the Pod");
  shut_down(context_.now());
  remounts_ = true;
}

void PodActor::restart_sandbox(std::string_view cause) {
  if (record_.phase != Phase::kRunning || !context_.object || record_.shutdown_by) return;
  context_.warn("SandboxChanged", join({cause, "; restarting the Pod"}));
  shut_down(context_.now() + seconds(std::min<int64_t>(grace_seconds(context_.tree()->root), 30)));
  changes_address_ = true;
}

void PodActor::renew_tokens() {
  volumes_.tokens().renew();
  context_.schedule();
}

bool PodActor::is_renewing_tokens() const {
  return record_.phase == Phase::kRunning && context_.object && volumes_.tokens().is_renewing();
}

void PodActor::evict(const std::string& message, Logs logs) {
  storage_.keep_logs_at_end(logs == Logs::kKeep);
  record_.failed = true;
  record_.reason = "Evicted";
  record_.message = message;
  context_.warn("Evicted", message);
  context_.schedule();
}

void PodActor::preempt() {
  record_.failed = true;
  record_.reason = kPreemptedReason;
  record_.message = "Preempted in order to admit critical pod";
  context_.warn(record_.reason, record_.message);
  context_.schedule();
}

void PodActor::remove_logs() {
  storage_.remove_logs();
  context_.warn("LogsRemoved",
                "The node was low on disk space, and removed the logs of this ended Pod.");
}

void PodActor::shut_down(Mono deadline) {
  changes_address_ = remounts_ = false;
  if (record_.shutdown_by) return;
  record_.shutdown_by = deadline;
  if (record_.phase < Phase::kStopping) record_.stopping_since = context_.now();
  starter_.cancel_pulls();
  context_.schedule();
}

void PodActor::flush_record() {
  if (record_.phase != Phase::kRemoved && may_write()) context_.writer.flush();
}

// --- The step

StepQueue::Cost PodActor::step() {
  std::optional<api::ObjectWork> work;  // A quarantined Pod is never passed to see().
  if (context_.object) work.emplace("kubelet", *context_.object);
  const auto tree = context_.tree();
  const json::Node pod = tree->root;
  context_.steps.begin_step();
  take_inputs(pod);
  advance_sandbox(pod);
  act(pod);
  release_unused();
  save_and_report(pod);
  return context_.steps.end_step();
}

// The parts write into the record what has happened since the last step.
void PodActor::take_inputs(json::Node pod) {
  probes_.begin_step();
  lifecycle_.begin_step(pod);
  sandbox_.begin_step();
}

// What is expensive waits for a step, so that many sandboxes cannot fill one turn.
void PodActor::advance_sandbox(json::Node pod) {
  if (!sandbox_.exists()) interfaces_.detach();
  if (must_stop(pod, record_)) sandbox_.expect_end(grace_period(pod, record_));
  if (sandbox_.is_recorded()) create_sandbox(pod);
  if (sandbox_.is_created() && record_.phase == Phase::kSettingUp) connect_sandbox(pod);
  if (interfaces_.is_attaching() && record_.phase == Phase::kSettingUp) await_interfaces();
  discard_if_rejected(pod);
  replace_former_address();
  if (record_.phase == Phase::kNew && std::exchange(changes_address_, false))
    record_.shutdown_by.reset();
}

// Nothing is started or stopped before the set of running Pods is durable. The results of jobs are
// valid only for this decision.
void PodActor::act(json::Node pod) {
  containers_.begin_step();
  starter_.begin_step();
  if (may_write()) runs_.update_entry(pod);
  blocked_ = runs_.waits_for_sync();
  if ((may_write() || record_.shutdown_by) && !blocked_ && !is_spared() && !sandbox_.is_adopting())
    decide_and_act(pod);
  volumes_.drop_result();
  starter_.drop_result();
}

void PodActor::release_unused() {
  release_volumes();
  if (volumes_.mounts().is_released() && std::exchange(needs_clean_up_, false)) clean_up();
}

// The record is saved before the API learns of it.
void PodActor::save_and_report(json::Node pod) {
  if (may_write()) runs_.update_entry(pod);
  volumes_.refresh(pod);
  if (node_.options.devices != nullptr) node_.options.devices->on_pod_changed(pod);
  context_.save();
  runs_.sync_unreported_run(pod);
  if (pod && !record_.gone && !blocked_ && !holds_final_status())
    reporter_.write_status(pod, status_not_before());
  lifecycle_.end_step();
  containers_.end_step();
  if ((record_.gone || record_.reason == kPreemptedReason) && !blocked_)
    context_.pods.on_pod_over();
}

// A rejected Pod has no logs, so the node needs nothing of it once the API shows that it has
// failed.
void PodActor::discard_if_rejected(json::Node pod) {
  if (record_.phase != Phase::kEnded || record_.gone || !record_.is_rejected ||
      !api::has_ended(pod) || context_.object->deleting() || is_static_uid(record_.uid))
    return;
  record_.gone = is_discarded_ = true;
}

// The node has another Pod range now. The Pod stops as at a shutdown, and then starts again.
// Static Pods are replaced by their own rule.
void PodActor::replace_former_address() {
  if (!sandbox_.has_foreign_address() || is_static_uid(record_.uid)) return;
  if (record_.phase == Phase::kNew) {
    sandbox_.release_address();
    record_.last_ip.reset();
  } else if (node_.is_confirmed) {
    restart_sandbox(
        join({"The address ", record_.ip->text(), " is no longer in this node's Pod range"}));
  }
}

void PodActor::decide_and_act(json::Node pod) {
  resizer_.resize(pod);
  for (size_t round = 0; round < kRoundsMax; ++round) {
    const Decision decision = decide(pod, record_, context_.now());
    bool progress = false;
    for (const Action& action : decision.actions)
      progress = (!is_held_back(action) && perform(action, pod)) || progress;
    if (progress) continue;
    if (decision.again_at) context_.wake(*decision.again_at);
    break;
  }
}

// The sandbox cannot stop a container that it does not know yet.
bool PodActor::is_held_back(const Action& action) const {
  const bool stops = action.type == ActionType::kStop || action.type == ActionType::kSignal ||
                     action.type == ActionType::kKill;
  return stops && starter_.is_unsent(action.container);
}

// True if the record moved on, so that deciding again makes sense.
bool PodActor::perform(const Action& action, json::Node pod) {
  switch (action.type) {
    case ActionType::kCreateSandbox:
    case ActionType::kStart:
      return may_start() && perform_start(action, pod);
    case ActionType::kMove:
      move(action.phase);
      return true;
    case ActionType::kFail:
      record_.failed = true;
      record_.reason = action.reason;
      record_.message = action.message;
      if (action.reason == "DeadlineExceeded" || action.reason == kShutdownReason)
        context_.event(action.reason, action.message);  // upstream: nothing went wrong
      else
        context_.warn(action.reason, action.message);
      return true;
    case ActionType::kStop:
      // A container that is to be restarted stays, as long as it could not start again.
      if (record_.phase == Phase::kRunning && !record_.shutdown_by &&
          context_.health.has_disk_problem())
        return false;
      if (!lifecycle_.has_turn_to_stop(action.container, pod)) return false;
      lifecycle_.stop(action.container, pod);
      return true;
    case ActionType::kSignal:
      lifecycle_.signal(action.container);
      return true;
    case ActionType::kKill:
      lifecycle_.kill(action.container);
      return true;
    case ActionType::kShowImageBackOff:
      starter_.show_image_back_off(action.container);
      return true;
    case ActionType::kShowCrashLoop:
      starter_.show_crash_loop(action.container, pod);
      return true;
    case ActionType::kResetAll:
      reset_containers(record_, pod, context_.now());
      return true;
    case ActionType::kEndSandbox:
      probes_.stop_all();
      lifecycle_.cancel_all();
      sandbox_.end();
      return false;
    case ActionType::kDelete:
      if (!sandbox_.exists() && volumes_.mounts().is_released() && interfaces_.is_released())
        reporter_.delete_object();
      return false;
  }
  return false;
}

bool PodActor::perform_start(const Action& action, json::Node pod) {
  const bool was_starting = is_starting();
  const bool has_moved = action.type == ActionType::kStart ? starter_.start(action.container, pod)
                                                           : prepare_sandbox(pod);
  if (!was_starting && is_starting()) starting_since_ = context_.now();
  return has_moved;
}

bool PodActor::may_start() {
  if (context_.health.has_disk_problem()) return false;
  const StartPermit permit = dependencies_.gate.permit(record_);
  if (permit == StartPermit::kOffline) volumes_.tokens().allow_placeholders();
  starter_.set_offline(permit == StartPermit::kOffline);
  blocked_ = permit == StartPermit::kWait || !has_boot_turn();
  return !blocked_;
}

bool PodActor::has_boot_turn() {
  if (!boot_turn_ || is_critical()) return true;
  const std::optional<Mono> until =
      dependencies_.boot_pacer.wait_until(*boot_turn_, context_.now());
  if (until) context_.wake(*until);
  return !until;
}

// A sandbox takes kernel memory, and only a few containers start at once. So the Pods of a burst
// get theirs shortly before they can use it.
bool PodActor::has_sandbox_turn() {
  const auto is_counted = [](const auto& each) { return each.second->is_in_transit(); };
  if (std::ranges::count_if(context_.pods.all(), is_counted) < kPodsInTransitMax || is_critical())
    return true;
  context_.wake(context_.now() + kTransitPoll);
  return false;
}

bool PodActor::is_in_transit() const {
  if (record_.phase >= Phase::kEnded)
    return sandbox_.exists() && context_.now() < record_.stopping_since + kTransitCountsFor;
  return is_starting() && !interfaces_.is_attaching() &&
         context_.now() < starting_since_ + kTransitCountsFor;
}

// A start that takes a moment is told of once, when it is done: each status is a write to flash.
bool PodActor::is_starting() const {
  return record_.phase == Phase::kSettingUp || volumes_.is_preparing() || volumes_.has_result() ||
         starter_.is_preparing() || starter_.has_result() ||
         std::ranges::any_of(record_.containers, [](const ContainerState& state) {
           return state.run == RunState::kStarting;
         });
}

// In a crash loop, a container that exits at once is not reported as running.
Mono PodActor::status_not_before() const {
  if (const std::optional<Mono> after_exit = containers_.status_not_before()) return *after_exit;
  const bool is_retrying = std::ranges::any_of(record_.containers, [](const ContainerState& state) {
    return state.alive() && !state.layer.empty();
  });
  if (!is_retrying && !is_starting()) return {};
  return starting_since_ + (is_retrying ? kQuietRestart : kQuietStart);
}

// Servers remove a finished Pod as soon as anybody deletes it, so its sandbox must end first. One
// that a hung disk holds up does not hide the result of a Pod that nobody has deleted.
bool PodActor::holds_final_status() {
  if (record_.phase != Phase::kEnded || !sandbox_.exists()) return false;
  if (context_.object->deleting()) return true;
  if (context_.now() >= ended_at_ + kSandboxEndWaitMax) return false;
  context_.wake(ended_at_ + kSandboxEndWaitMax);
  return true;
}

// --- Phases

void PodActor::move(Phase to) {
  ASSERT(may_move(record_.phase, to));
  LOG(kDebug, "node: pod phase changed", kv("pod", record_.ns + "/" + record_.name),
      kv("from", phase_name(record_.phase)), kv("to", phase_name(to)));
  record_.phase = to;
  if (to == Phase::kStopping) record_.stopping_since = context_.now();
  if (to >= Phase::kStopping) starter_.cancel_pulls();
  if (to == Phase::kEnded) {
    ended_at_ = context_.now();
    for (const ContainerState& state : record_.containers)
      dependencies_.images.mark_used(state.image_id);
  }
  if (to == Phase::kRunning) record_.last_ip = record_.ip;
  if (to == Phase::kRemoved && !sandbox_.exists()) needs_clean_up_ = true;
  if (to == Phase::kEnded && !sandbox_.exists()) {
    storage_.release();
    sandbox_.release_address();
  }
}

bool PodActor::prepare_sandbox(json::Node pod) {
  const std::string sysctl = forbidden_sysctl(pod, node_.options.allowed_unsafe_sysctls);
  if (!sysctl.empty()) {
    record_.failed = true;
    record_.reason = "SysctlForbidden";
    record_.message = shorten_message(sysctl);
    context_.warn("SysctlForbidden", sysctl);
    return true;
  }
  Result<> supported = sandbox_.runtime().check_supported(pod);
  if (supported) supported = interfaces_.check(pod);
  if (!supported) {
    fail_creation(supported.error().message);
    return true;
  }
  if (volumes_.is_preparing() || starter_.is_preparing() || interfaces_.is_detaching() ||
      sandbox_.is_removing_link())
    return false;
  if (sandbox_.exists()) {  // the one before is still ending
    record_.retry_at = context_.now() + kSandboxEndPoll;
    return true;
  }
  if (!volumes_.has_result() && !has_sandbox_turn()) return false;
  std::optional<PreparedVolumes> volumes = volumes_.prepare(pod);
  if (!volumes) return !volumes_.is_preparing();
  if (const Result<> reserved = sandbox_.reserve(pod, std::move(*volumes)); !reserved) {
    fail_creation(reserved.error().message);
    return true;
  }
  move(Phase::kSettingUp);
  starting_since_ = context_.now();
  sandbox_.create_when_saved();
  return true;
}

void PodActor::create_sandbox(json::Node pod) {
  if (record_.phase == Phase::kSettingUp && record_.shutdown_by) move(Phase::kNew);
  if (record_.phase != Phase::kSettingUp) return sandbox_.cancel_creation();
  if (const Result<> created = sandbox_.create(pod); !created) {
    move(Phase::kNew);
    fail_creation(created.error().message);
  }
}

void PodActor::connect_sandbox(json::Node pod) {
  Result<> connected = sandbox_.connect_network(pod);
  if (connected) connected = interfaces_.attach(pod, sandbox_.network_namespace());
  if (!connected || !interfaces_.is_attaching()) finish_set_up(connected);
}

void PodActor::await_interfaces() {
  if (record_.shutdown_by) {
    move(Phase::kNew);
    sandbox_.end();
  } else if (const std::optional<Result<>> outcome = interfaces_.take_outcome()) {
    finish_set_up(*outcome);
  }
}

void PodActor::finish_set_up(const Result<>& outcome) {
  move(outcome ? Phase::kRunning : Phase::kNew);
  if (outcome) return record_.retry_backoff.reset();
  sandbox_.end();
  fail_creation(outcome.error().message);
}

void PodActor::fail_creation(std::string_view cause) {
  context_.fail_sandbox("FailedCreatePodSandBox", join({"Failed to create pod sandbox: ", cause}));
}

void PodActor::adopt() {
  context_.schedule();
  if (record_.phase == Phase::kNew || record_.phase == Phase::kRemoved) return;
  const auto tree = context_.tree();
  if (context_.object) probes_.take_readiness(tree->root["status"]);
  volumes_.isolate_jobs(tree->root);
  containers_.begin_adoption();
  if (const Result<> adopted = sandbox_.adopt(); !adopted)
    return on_sandbox_lost({adopted.error().message});
  // The daemon before may have stopped between the decision to end it and the request.
  if (record_.phase == Phase::kEnded || record_.torn) sandbox_.end_adopted();
}

void PodActor::on_sandbox_ready() {
  context_.schedule();
  if (!sandbox_.on_ready()) return;
  containers_.on_adopted();
  interfaces_.adopt(sandbox_.network_namespace());
  const auto tree = context_.tree();
  if (context_.object) resume(tree->root);
}

void PodActor::on_container(const ContainerStatus& status) {
  containers_.on_status(status);
  if (!boot_turn_) return;
  boot_turn_.reset();
  dependencies_.boot_pacer.on_started();
}

// The sandbox of an earlier daemon answers, and the pod is known.
void PodActor::resume(json::Node pod) {
  if (record_.phase == Phase::kSettingUp && sandbox_.exists()) connect_sandbox(pod);
  if (record_.phase != Phase::kRunning) return;
  for (size_t i = 0; i < record_.containers.size(); ++i) {
    if (record_.containers[i].run == RunState::kRunning) probes_.start(i, pod);
  }
}

void PodActor::on_sandbox_lost(const SandboxLoss& loss) {
  context_.schedule();
  // A reboot is no crash of theirs.
  const bool was_adopting = sandbox_.is_adopting();
  if (was_adopting || record_.shutdown_by) forget_back_off(record_);
  sandbox_.on_lost();
  starter_.on_sandbox_lost();
  containers_.on_sandbox_lost();
  if (record_.phase == Phase::kRemoved) {
    needs_clean_up_ = true;
  } else if (record_.phase == Phase::kEnded) {
    sandbox_.release_cgroup_later();
    storage_.release();
    context_.jobs.remove_trees({context_.run_directory()});
    sandbox_.release_address();
  } else if (record_.phase == Phase::kSettingUp || record_.phase == Phase::kRunning) {
    const bool was_running = record_.phase == Phase::kRunning;
    sandbox_.release_cgroup_later();
    move(Phase::kNew);
    if (record_.shutdown_by) return;
    const std::string pod = record_.ns + "/" + record_.name;
    if (was_adopting)
      LOG(kInfo, "node: pod sandbox was lost", kv("pod", pod), kv("error", loss.cause));
    else
      log_unreported("node: pod sandbox was lost", {kv("pod", pod), kv("error", loss.cause)});
    if (was_running)
      context_.event("SandboxChanged", "Pod sandbox changed, it will be killed and re-created.");
    else if (loss.is_volume_failure)
      context_.fail_sandbox("FailedMount", join({"MountVolume.SetUp failed: ", loss.cause}));
    else
      fail_creation(loss.cause);
  }
}

void PodActor::release_volumes() {
  const bool is_over = record_.phase >= Phase::kEnded || (record_.shutdown_by && !changes_address_);
  if (!is_over || uses_volumes()) return;
  volumes_.mounts().release();
  if (!volumes_.mounts().is_released() || !std::exchange(remounts_, false)) return;
  record_.shutdown_by.reset();
  context_.schedule();
}

void PodActor::clean_up() {
  ASSERT(record_.phase == Phase::kRemoved);
  sandbox_.release_all();
  storage_.remove_all();
  context_.jobs.then([this] { context_.pods.on_pod_over(); });
}

}  // namespace coracle::node
