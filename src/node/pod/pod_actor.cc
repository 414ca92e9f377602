// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_actor.h"

#include <algorithm>
#include <utility>

#include "api/network/agent_link.h"
#include "api/pod/pod_phase.h"
#include "api/quarantine/quarantine.h"
#include "base/bytes.h"
#include "base/log.h"
#include "node/disk/record_file.h"
#include "node/log_buffers.h"
#include "node/pod/restart_rules.h"
#include "node/runtime/container_start.h"
#include "node/static_pod/static_manifests.h"
#include "node/volume/volumes.h"

namespace coracle::node {

namespace {

constexpr size_t kRoundsMax = 16;  // of deciding in one turn; more would be a bug, not work
constexpr Duration kConfirmWithin = seconds(5);
constexpr Duration kSyncWaitMax = seconds(2);  // a hung disk must not keep a deleted Pod running

bool waits_for_image(const ContainerState& state) {
  return state.waiting_reason == "ErrImagePull" || state.waiting_reason == "ImagePullBackOff" ||
         state.waiting_reason == "ErrImageNeverPull";
}

std::string back_off_text(int64_t pause) {
  return pause < 60 ? std::to_string(pause) + "s"
                    : join({std::to_string(pause / 60), "m", std::to_string(pause % 60), "s"});
}

// False for a Pod that starts all its containers at once and never again. Such a Pod cannot start
// after a reboot, so it is spared the two syncs of RunningPods.
bool may_need_later_start(json::Node pod, const PodRecord& record) {
  if (restart_policy(pod) != RestartPolicy::kNever) return true;
  const auto is_held_up = [](const ContainerState& state) {
    return state.pulling || !state.waiting_reason.empty();
  };
  const auto is_special = [](const ContainerSpec& spec) {
    return spec.init || spec.node["restartPolicy"];
  };
  return std::ranges::any_of(record.containers, is_held_up) ||
         std::ranges::any_of(containers_of(pod), is_special);
}

// A Pod that was over before this agent saw it has no files here either.
UsedImages::Origin origin_of(const PodRecord& record) {
  const bool is_new = record.since.empty() && (record.phase == Phase::kNew || record.foreign);
  return is_new ? UsedImages::Origin::kNew : UsedImages::Origin::kAdopted;
}

}  // namespace

PodActor::PodActor(Surroundings& around, PodRecord record)
    : around_(around),
      record_(std::move(record)),
      timer_(around.ports.clock.timer(*this)),
      tokens_(around.client,
              around.ports.clock,
              *this,
              around.options.remote_heartbeat >= api::kMeteredHeartbeat),
      images_(around.client,
              around.ports.clock,
              around.images,
              {around.ports.disk, around.ports.volume_queue(), around.pod_directory(record_.uid),
               origin_of(record_)},
              *this),
      owner_(around.ports.disk, around.ports.queues, *this) {
  recall_start();
  record_.stopping_since = around_.ports.clock.now();
  for (ContainerState& state : record_.containers)
    state.not_before = around_.ports.clock.now();
  record_.last_ip = record_.ip;
  if (record_.ip) around_.addresses.claim(*record_.ip);
}

// The time of day may have been set since: it counts only after a reboot.
void PodActor::recall_start() {
  const std::string boot = around_.machine.boot_id + " ";
  const Duration age = around_.ports.clock.wall() - record_.started;
  record_.started_mono = around_.ports.clock.now() + Duration{-std::max<int64_t>(age.ns, 0)};
  if (record_.since.starts_with(boot))
    record_.started_mono.ns = parse_signed(std::string_view(record_.since).substr(boot.size()))
                                  .value_or(record_.started_mono.ns);
  else if (!record_.since.empty())
    forget_back_off(record_);
  record_.since = join({boot, std::to_string(record_.started_mono.ns)});
}

PodActor::~PodActor() {
  around_.client.forget(*this);
}

// --- Inputs

void PodActor::see(api::ObjectRef pod) {
  const bool is_first = !std::exchange(pod_, std::move(pod));
  volumes_dirty_ = true;  // labels and annotations may be files
  const auto tree = pod_tree();
  const json::Node seen = tree->root;
  if (record_.name.empty()) {  // a torn record whose Pod the state did not hold at the start
    record_.ns = pod_->ns();
    record_.name = pod_->name();
    record_.started = around_.ports.clock.wall();
    record_.since.clear();
    recall_start();
  }
  align(record_, seen);
  if (is_first && record_.phase < Phase::kEnded)
    recall_runs(record_, seen, around_.ports.clock.wall());
  schedule();
  if (!std::exchange(spared_, false)) return;
  take_readiness(seen["status"]);
  if (!adopting_) stand(seen);
}

void PodActor::lose() {
  record_.gone = true;
  spared_ = false;
  schedule();
}

void PodActor::spare() {
  spared_ = true;
}

void PodActor::state_confirmed() {
  tokens_.renew_placeholders();
  schedule();
}

void PodActor::wake_if_blocked() {
  if (blocked_) schedule();
}

// Until its probe says otherwise: a daemon that restarts must not take a pod out of its Services.
void PodActor::take_readiness(json::Node status) {
  for (ContainerState& state : record_.containers) {
    if (!state.alive()) continue;
    for (const std::string_view list : {"initContainerStatuses", "containerStatuses"}) {
      for (const json::Node known : status[list]) {
        if (known["name"].string() == state.name) state.ready = known["ready"].boolean();
      }
    }
  }
}

// The sandbox of an earlier daemon answers, and the pod is known.
void PodActor::stand(json::Node pod) {
  if (record_.phase == Phase::kSettingUp && sandbox_ != nullptr && try_sandbox(pod))
    move(Phase::kRunning);
  if (record_.phase != Phase::kRunning) return;
  for (size_t i = 0; i < record_.containers.size(); ++i) {
    if (record_.containers[i].run == RunState::kRunning) start_probes(i, pod);
  }
}

void PodActor::adopt() {
  schedule();
  if (record_.phase == Phase::kNew || record_.phase == Phase::kRemoved) return;
  const auto tree = pod_tree();
  if (pod_) take_readiness(tree->root["status"]);
  for (const ContainerState& state : record_.containers) {
    if (state.alive()) unconfirmed_.push_back(state.id());
  }
  adopting_ = true;
  Result<std::unique_ptr<port::Sandbox>> adopted =
      around_.ports.sandboxes.adopt(around_.pod_directory(record_.uid) + "/sandbox", *this);
  if (adopted)
    sandbox_ = std::move(*adopted);
  else
    on_lost(adopted.error().message);
  if ((record_.phase != Phase::kEnded && !record_.torn) || sandbox_ == nullptr) return;
  adopting_ = record_.torn;  // else the daemon before was stopped between the decision and the deed
  ending_ = true;
  sandbox_->end();
}

void PodActor::object_changed(const api::Kind& kind, std::string_view name) {
  if (!pod_) return;
  const auto tree = pod_tree();
  const json::Node pod = tree->root;
  const Mono now = around_.ports.clock.now();
  if (&kind == &api::kSecret && names_pull_secret(pod, name)) {
    for (ContainerState& state : record_.containers) {
      if (waits_for_image(state)) state.not_before = now;
    }
    schedule();
  }
  if (!refers_to(pod, kind, name)) return;
  if (record_.phase == Phase::kNew) record_.retry_at = now;
  for (ContainerState& state : record_.containers) {
    if (state.waiting_reason == "CreateContainerConfigError") state.not_before = now;
  }
  volumes_dirty_ = true;
  volumes_not_before_ = {};
  schedule();
}

void PodActor::images_changed() {
  images_.cancel_pulls_of_loaded_images();
  if (!pod_ || std::ranges::none_of(record_.containers, waits_for_image)) return;
  const auto tree = pod_tree();
  const json::Node pod = tree->root;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  for (size_t i = 0; i < specs.size(); ++i) {
    ContainerState& state = record_.containers[i];
    if (!waits_for_image(state) || !images_.is_available(pod, specs[i].node)) continue;
    state.not_before = around_.ports.clock.now();
    schedule();
  }
}

void PodActor::add_images_in_use(std::set<std::string>& ids) const {
  if (record_.phase == Phase::kEnded || record_.phase == Phase::kRemoved) return;
  for (const ContainerState& state : record_.containers)
    ids.insert(state.image_id);  // its name may be another image's by now
  const auto tree = pod_tree();
  images_.add_images_in_use(tree->root, ids);
}

void PodActor::on_image_event(Severity severity,
                              std::string_view reason,
                              const std::string& message,
                              std::string_view container) {
  if (severity == Severity::kWarning)
    warn(reason, message, container);
  else
    event(reason, message, container);
}

void PodActor::clock_jumped() {
  tokens_.renew();
  schedule();
}

void PodActor::on_alarm(port::Timer&) {
  wake_at_.reset();
  schedule();
}

void PodActor::on_tokens(bool ok, std::string_view why) {
  if (ok) {
    volumes_dirty_ = true;
    if (record_.phase == Phase::kNew) record_.retry_at = around_.ports.clock.now();
  } else if (record_.phase == Phase::kNew) {
    warn("FailedMount",
         join({"MountVolume.SetUp failed for volume : failed to fetch token: ", why}));
  }
  schedule();
}

void PodActor::evict(const std::string& message, Logs logs) {
  logs_at_end_ = logs;
  record_.failed = true;
  record_.reason = "Evicted";
  record_.message = message;
  warn("Evicted", message);
  schedule();
}

void PodActor::preempt() {
  record_.failed = true;
  record_.reason = kPreemptedReason;
  record_.message = "Preempted in order to admit critical pod";
  warn(record_.reason, record_.message);
  schedule();
}

bool PodActor::is_critical() const {
  const auto tree = pod_tree();
  return pod_ && is_critical_pod(tree->root);
}

// The node has another Pod range now. The Pod stops as at a shutdown, and then starts again.
// Static Pods are replaced by their own rule.
void PodActor::replace_former_address(json::Node pod) {
  if (!record_.ip || around_.addresses.contains(*record_.ip) || is_static_uid(record_.uid)) return;
  if (record_.phase == Phase::kNew) {
    around_.addresses.release(*record_.ip);
    record_.ip = record_.last_ip = std::nullopt;
    if (std::exchange(changes_address_, false)) record_.shutdown_by.reset();
  } else if (record_.phase == Phase::kRunning && pod && !record_.shutdown_by &&
             around_.host.is_state_confirmed()) {
    warn("SandboxChanged", join({"The address ", record_.ip->text(),
                                 " is no longer in this node's Pod range; restarting the Pod"}));
    shut_down(around_.ports.clock.now() + seconds(std::min<int64_t>(grace_seconds(pod), 30)));
    changes_address_ = true;
  }
}

void PodActor::shut_down(Mono deadline) {
  changes_address_ = false;
  if (record_.shutdown_by) return;
  record_.shutdown_by = deadline;
  if (record_.phase < Phase::kStopping) record_.stopping_since = around_.ports.clock.now();
  images_.cancel_pulls();
  schedule();
}

// --- The turn

StepQueue::Cost PodActor::step() {
  std::optional<api::ObjectWork> work;  // A quarantined Pod is never passed to see().
  if (pod_) work.emplace("kubelet", *pod_);
  cost_ = StepQueue::Cost::kLight;
  dead_probes_.clear();
  dead_hooks_.clear();
  std::erase_if(hooks_, [](const auto& hook) { return hook->over(); });
  if (sandbox_over_) sandbox_.reset();
  sandbox_over_ = false;
  const auto tree = pod_tree();
  const json::Node pod = tree->root;
  wake_at_.reset();
  take_sandbox_events(pod);
  replace_former_address(pod);
  if (confirm_by_ && around_.ports.clock.now() >= *confirm_by_) confirm_adopted();
  end_due_hooks(pod);
  for (ContainerState& state : record_.containers)
    state.pulling = images_.is_pulling(state.name);
  const bool may_write = !around_.host.disk_blocks_callers();
  if (may_write) track_running(pod);
  blocked_ = waits_for_sync();
  const bool may_decide = (may_write || record_.shutdown_by) && !blocked_ && !spared_ &&
                          !(adopting_ && sandbox_ != nullptr);
  if (may_decide) decide_and_act(pod);
  prepared_volumes_.reset();
  prepared_start_.reset();
  if (std::exchange(needs_clean_up_, false)) clean_up();
  if (may_write) track_running(pod);
  refresh_volumes(pod);
  report_to_devices(pod);
  save();
  sync_unreported_run(pod);
  if (pod && !record_.gone && !blocked_) write_status(pod);
  set_timer();
  if ((record_.gone || record_.reason == kPreemptedReason) && !blocked_) around_.host.on_pod_over();
  return cost_;
}

// What is expensive waits for a step, so that many sandboxes cannot fill one turn.
void PodActor::take_sandbox_events(json::Node pod) {
  if (std::exchange(has_stale_cgroup_, false)) {
    around_.cgroups.remove_pod(record_.uid);
    cost_ = StepQueue::Cost::kHeavy;
  }
  if (unlaunched_ && is_launch_recorded_) launch_sandbox();
  const bool is_ready = std::exchange(is_sandbox_ready_, false) && sandbox_ != nullptr && !ending_;
  if (is_ready && record_.phase == Phase::kSettingUp && pod && try_sandbox(pod))
    move(Phase::kRunning);
}

void PodActor::decide_and_act(json::Node pod) {
  resize(pod);
  for (size_t round = 0; round < kRoundsMax; ++round) {
    const Decision decision = decide(pod, record_, around_.ports.clock.now());
    bool progress = false;
    for (const Action& action : decision.actions)
      progress = (!is_held_back(action) && perform(action, pod)) || progress;
    if (progress) continue;
    if (decision.again_at) wake(*decision.again_at);
    break;
  }
}

// The sandbox cannot stop a container that it does not know yet.
bool PodActor::is_held_back(const Action& action) const {
  const bool stops = action.type == ActionType::kStop || action.type == ActionType::kSignal ||
                     action.type == ActionType::kKill;
  return stops && std::ranges::count(unsent_starts_, record_.containers[action.container].id()) > 0;
}

// Only a confirmed state adds a Pod: the record of a deleted one may say "Running" after a power
// cut.
void PodActor::track_running(json::Node pod) {
  if (record_.gone || record_.failed || record_.phase >= Phase::kStopping || is_deleting(pod) ||
      api::has_ended(pod))
    return around_.running.remove(record_.uid);
  if (record_.phase != Phase::kNew && around_.host.is_state_confirmed() &&
      may_need_later_start(pod, record_))
    around_.running.add(record_.uid);
}

// A Pod stops only when no power cut can bring it back.
bool PodActor::waits_for_sync() {
  if (!around_.running.is_removal_pending(record_.uid)) return false;
  const Mono now = around_.ports.clock.now();
  if (!stop_latest_) stop_latest_ = now + kSyncWaitMax;
  if (now >= *stop_latest_) return false;
  wake(*stop_latest_);
  return true;
}

bool PodActor::may_start() {
  if (around_.host.has_disk_problem()) return false;
  const StartPermit permit = around_.host.start_permit(record_);
  if (permit == StartPermit::kOffline) tokens_.allow_placeholders();
  images_.set_offline(permit == StartPermit::kOffline);
  blocked_ = permit == StartPermit::kWait;
  return !blocked_;
}

// True if the record moved on, so that deciding again makes sense.
bool PodActor::perform(const Action& action, json::Node pod) {
  switch (action.type) {
    case ActionType::kCreateSandbox:
      return may_start() && create_sandbox(pod);
    case ActionType::kMove:
      move(action.phase);
      return true;
    case ActionType::kFail:
      record_.failed = true;
      record_.reason = action.reason;
      record_.message = action.message;
      if (action.reason == "DeadlineExceeded" || action.reason == kShutdownReason)
        event(action.reason, action.message);  // upstream: nothing went wrong
      else
        warn(action.reason, action.message);
      return true;
    case ActionType::kStart:
      return may_start() && start_container(action.container, pod);
    case ActionType::kStop:
      // A container that is to be restarted stays, as long as it could not start again.
      if (record_.phase == Phase::kRunning && !record_.shutdown_by &&
          around_.host.has_disk_problem())
        return false;
      stop_container(action.container, pod);
      return true;
    case ActionType::kSignal:
      record_.containers[action.container].signal_due = false;
      record_.containers[action.container].signalled_at = around_.ports.clock.now();
      send_stop_signal(action.container);
      return true;
    case ActionType::kKill:
      record_.containers[action.container].killed = true;
      if (sandbox_ != nullptr) sandbox_->kill(record_.containers[action.container].id());
      return true;
    case ActionType::kShowImageBackOff: {
      ContainerState& state = record_.containers[action.container];
      state.show_back_off_at = {};
      state.waiting_reason = "ImagePullBackOff";
      const std::string message = join({"Back-off pulling image \"", state.image, "\""});
      state.waiting_message = join({message, ": ErrImagePull: ", state.waiting_message});
      event("BackOff", message, state.name);
      warn("Failed", "Error: ImagePullBackOff", state.name);
      return true;
    }
    case ActionType::kShowCrashLoop: {
      ContainerState& state = record_.containers[action.container];
      state.waiting_reason = "CrashLoopBackOff";
      const std::string label = pod_label(pod);
      const std::string text = back_off_text(state.back_off.delay().seconds());
      state.waiting_message =
          join({"back-off ", text, " restarting failed container=", state.name, " pod=", label});
      warn("BackOff",
           join({"Back-off restarting failed container ", state.name, " in pod ", label}),
           state.name);
      return true;
    }
    case ActionType::kResetAll:
      reset_containers(record_, pod, around_.ports.clock.now());
      return true;
    case ActionType::kEndSandbox:
      end_sandbox();
      return false;
    case ActionType::kDelete:
      delete_object();
      return false;
  }
  return false;
}

// A call to the sandbox that the record describes follows by PodJobs::then(), so a daemon that dies
// finds what it did.
void PodActor::save() {
  if (record_.phase == Phase::kRemoved || record_.foreign || record_.name.empty()) return;
  if (!around_.host.disk_blocks_callers()) writer_.save(pod_);
}

// After a power cut, the record or the Pod's status must show that it has run.
void PodActor::sync_unreported_run(json::Node pod) {
  if (!report_by_) return;
  if (pod["status"]["phase"].string("Pending") != "Pending" || record_.gone)
    return report_by_.reset();
  if (around_.ports.clock.now() < *report_by_) return wake(*report_by_);
  report_by_.reset();
  jobs_.then([this] {
    sync_record_later(around_.ports.volume_queue(), around_.disk,
                      around_.pod_directory(record_.uid));
  });
}

void PodActor::flush_record() {
  if (record_.phase != Phase::kRemoved && !around_.host.disk_blocks_callers()) writer_.flush();
}

void PodActor::wake(Mono at) {
  if (!wake_at_ || at < *wake_at_) wake_at_ = at;
}

void PodActor::set_timer() {
  for (const ContainerState& state : record_.containers) {
    if (state.hook_until) wake(*state.hook_until);
    if (state.layer.empty() || !state.alive() || !state.running_since) continue;
    const Mono recovered = *state.running_since + kLogBufferAgeMax;  // its record is due then
    if (recovered > around_.ports.clock.now()) wake(recovered);
  }
  if (confirm_by_) wake(*confirm_by_);
  const bool live = record_.phase == Phase::kNew || record_.phase == Phase::kRunning;
  const std::optional<Mono> token = tokens_.due();
  if (live && token) wake(*token);
  if (wake_at_)
    timer_->arm(std::max(*wake_at_, around_.ports.clock.now()));
  else
    timer_->disarm();
}

// --- Volumes

Place PodActor::place() const {
  const bool on_host = [&] {
    const auto tree = pod_tree();
    return pod_ && tree->root["spec"]["hostNetwork"].boolean();
  }();
  const AgentOptions& options = around_.options;
  return {options.node_name, around_.node_ip, on_host ? around_.node_ip : record_.ips(),
          around_.machine.cpus * 1000 - options.reserved_cpu_millis,
          around_.machine.memory_bytes - options.reserved_memory_bytes};
}

void PodActor::on_ready() {
  if (ending_) return;
  schedule();
  is_sandbox_ready_ = !adopting_;
  if (!adopting_) return;
  adopting_ = false;
  confirm_by_ = around_.ports.clock.now() + kConfirmWithin;
  const auto tree = pod_tree();
  if (pod_) stand(tree->root);
}

}  // namespace coracle::node
