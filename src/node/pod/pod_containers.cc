// SPDX-License-Identifier: GPL-2.0-or-later
// What containers report: running, over, lost; and their probes.
#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "node/cri/cri_pod.h"
#include "node/log_buffers.h"
#include "node/log_reader.h"
#include "node/pod/pod_actor.h"
#include "node/pod/restart_rules.h"
#include "node/runtime/container_start.h"
#include "node/runtime/kept_layer.h"
#include "node/runtime/run_directory.h"
#include "node/start_metrics.h"

namespace coracle::node {

namespace {

constexpr size_t kMessageBytesMax = 4096;     // upstream MaxContainerTerminationMessageLength
constexpr size_t kLogMessageBytesMax = 2048;  // ...LogLength
constexpr int64_t kLogMessageLinesMax = 80;
constexpr Duration kReportWithin = milliseconds(500);
constexpr Duration kPostStartMax = minutes(24 * 60);  // upstream sets no limit at all
constexpr int kStartErrorExit = 128;                  // as containerd reports it
constexpr Duration kMessageWaitMax = seconds(10);     // A hanging disk must not hide an exit.

std::string termination_message(const NodeFiles& files,
                                const std::string& uid,
                                const ContainerState& state,
                                bool use_log) {
  const std::string path = termination_path(files, uid, state.directory());
  std::string message;
  if (Result<std::unique_ptr<port::File>> file = files.disk.open(path, port::OpenMode::kRead)) {
    const Result<uint64_t> size = (*file)->size();
    message.resize(size && *size == 0 ? 0 : kMessageBytesMax);  // a read would set its atime
    const uint64_t from = size && *size > kMessageBytesMax ? *size - kMessageBytesMax : 0;
    const Result<size_t> got = (*file)->read_at(from, message.data(), message.size());
    message.resize(got ? *got : 0);
  }
  if (!message.empty() || !use_log) return message;
  std::string log = log_buffer(files, uid, state.name, state.attempt);
  if (log.empty()) log = log_path(files, uid, state.name, state.attempt);
  return tail_text(files.disk, log, kLogMessageLinesMax, kLogMessageBytesMax);
}

}  // namespace

void PodActor::on_container(const port::ContainerRecord& now) {
  schedule();
  std::erase(unconfirmed_, now.id);
  for (size_t i = 0; i < record_.containers.size(); ++i) {
    ContainerState& state = record_.containers[i];
    if (state.id() != now.id) continue;
    if (!state.alive())
      break;  // known to be over: the shim was asked to forget it and did not hear
    locate_cri_container(around_, jobs_, record_, state);
    if (now.phase == port::ContainerPhase::kRunning) return container_running(i, now);
    if (now.phase == port::ContainerPhase::kStarting) return;
    container_over(i, now);
    return remove_layer(state);
  }
  if (sandbox_ == nullptr) return;
  sandbox_->kill(now.id);
  sandbox_->forget(now.id);
}

// At once: most of what a short-lived container wrote then never reaches the flash.
void PodActor::remove_layer(const ContainerState& state) {
  if (state.layer.empty()) return remove_bundle(state.id());
  const PodDirectories own{around_.pod_directory(record_.uid),
                           around_.pod_run_directory(record_.uid)};
  const auto is_empty = [&disk = around_.disk, own, name = state.layer] {
    return KeptLayer(disk, own, name).is_empty();
  };
  jobs_.run(is_empty, [this, name = state.layer](bool is_kept) {
    if (!is_kept) remove_bundle(name);
  });
}

void PodActor::remove_bundle(const std::string& name) {
  jobs_.then([this, name] {
    remove_bundle_later(
        around_.ports.volume_queue(), around_.disk,
        {around_.pod_directory(record_.uid), around_.pod_run_directory(record_.uid)}, name);
  });
}

void PodActor::container_running(size_t index, const port::ContainerRecord& now) {
  ContainerState& state = record_.containers[index];
  state.pid = now.pid;
  state.started = now.started;
  if (state.run == RunState::kRunning) return;  // adopted
  state.running_since = around_.ports.clock.now();
  event("Started", "Container started", state.name);
  const auto tree = pod_tree();
  const json::Node pod = tree->root;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  count_container_start(record_, specs, index, around_.ports.clock.now());
  if (pod && restart_policy(pod) == RestartPolicy::kNever && !report_by_)
    report_by_ = around_.ports.clock.now() + kReportWithin;
  const bool has_hook = index < specs.size() && specs[index].node["lifecycle"]["postStart"];
  if (!has_hook) return container_ready(index, pod);
  start_hook(index, HookType::kPostStart, specs[index].node, kPostStartMax);
}

// Until its postStart hook is done, a container is still starting.
void PodActor::container_ready(size_t index, json::Node pod) {
  record_.containers[index].run = RunState::kRunning;
  if (pod) start_probes(index, pod);
}

void PodActor::container_over(size_t index, const port::ContainerRecord& now) {
  ContainerState& state = record_.containers[index];
  for (std::unique_ptr<Hook>& hook : hooks_) {
    if (hook->container() == index) dead_hooks_.push_back(std::move(hook));
  }
  std::erase(hooks_, nullptr);
  const auto tree = pod_tree();
  const json::Node pod = tree->root;
  Termination end;
  end.attempt = state.attempt;
  end.runtime_id = state.runtime_id;
  end.started = now.started.ns != 0 ? now.started : state.started;
  end.finished = now.finished.ns != 0 ? now.finished : around_.ports.clock.wall();
  const std::vector<ContainerSpec> specs = containers_of(pod);
  if (now.phase == port::ContainerPhase::kFailedToStart) {
    end.exit_code = kStartErrorExit;
    end.reason = "StartError";
    end.message = now.message;
    warn("Failed", join({"Error: ", now.message}), state.name);
  } else {
    end.exit_code = now.exit_code;
    end.signal = now.signal;
    const bool failed = now.exit_code != 0;
    // Read before the runtime removes the control group.
    const bool oom =
        failed &&
        (around_.cgroups.had_oom_kill(around_.cgroups.container_path(record_.uid, now.id)) ||
         was_oom_killed_in_cri(around_, record_.uid, now.id));
    end.reason = oom ? "OOMKilled" : failed ? "Error" : "Completed";
    if (index < specs.size()) read_termination_message(specs[index], state, failed);
  }
  // One that never started has no start to measure from, and must not be tried again and again.
  const bool ran = end.started.ns != 0;
  const Duration lasted = state.running_since ? around_.ports.clock.now() - *state.running_since
                                              : end.finished - end.started;
  if (ran && lasted >= kBackOffForgottenAfter) state.back_off.reset();
  // A changed image wants another start of any Pod, a probe or a resize of those that restart at
  // all (upstream computePodActions).
  const json::Node container = index < specs.size() ? specs[index].node : json::Node();
  const bool never = restart_policy(pod, container) == RestartPolicy::kNever;
  if (record_.restarts_all && state.killed) end.reason = kRestartingAll;
  if (record_.phase == Phase::kRunning && !record_.shutdown_by &&
      matching_rule(container, end.exit_code) == RestartRule::kRestartAll)
    record_.restarts_all = true;
  state.again = state.stopped_at && record_.phase == Phase::kRunning &&
                !(never && !state.kill_reason.empty());
  if (state.again && state.image != container["image"].string())
    replaced_ = {index, around_.ports.clock.now()};
  if (index < specs.size()) count_container_end(specs[index], end);
  state.run = RunState::kTerminated;
  state.ready = false;
  state.pid = 0;
  state.waiting_reason.clear();
  state.waiting_message.clear();
  state.kill_reason.clear();
  state.kill_grace_s.reset();
  state.stopped_at.reset();
  stop_probes(index);
  state.hook_until.reset();
  state.signal_due = false;
  state.signalled_at.reset();
  state.killed = false;
  state.not_before = around_.ports.clock.now() + state.back_off.delay();
  if (index < specs.size() && !specs[index].sidecar) state.start_probed = false;
  state.ended = std::move(end);
  save();
  forget_when_saved(now.id);
}

void PodActor::forget_when_saved(const std::string& id) {
  if (sandbox_ == nullptr) return;
  jobs_.then([this, id] {
    if (sandbox_ != nullptr && !sandbox_over_) sandbox_->forget(id);
  });
}

void PodActor::read_termination_message(const ContainerSpec& spec,
                                        const ContainerState& state,
                                        bool failed) {
  const bool use_log =
      failed && spec.node["terminationMessagePolicy"].string() == "FallbackToLogsOnError";
  const auto read = [files = around_.files(), uid = record_.uid, state, use_log] {
    return termination_message(files, uid, state, use_log);
  };
  ++unread_messages_;
  messages_due_ = around_.ports.clock.now() + kMessageWaitMax;
  jobs_.run(read, [this, name = state.name, attempt = state.attempt](const std::string& message) {
    --unread_messages_;
    schedule();
    ContainerState* now = record_.find(name);
    if (now == nullptr) return;
    for (std::optional<Termination>* end : {&now->ended, &now->before}) {
      if (*end && (*end)->attempt == attempt && (*end)->message.empty()) (*end)->message = message;
    }
  });
}

void PodActor::on_lost(std::string_view why) {
  schedule();
  sandbox_over_ = true;
  const bool is_for_volume = std::exchange(has_volume_failed_, false);
  // A reboot is no crash of theirs.
  const bool was_adopting = std::exchange(adopting_, false);
  if (was_adopting || record_.shutdown_by) forget_back_off(record_);
  confirm_by_.reset();
  ending_ = false;
  is_sandbox_ready_ = false;
  prepared_start_.reset();
  unsent_starts_.clear();
  lose_containers();
  if (record_.phase == Phase::kRemoved) {
    needs_clean_up_ = true;
  } else if (record_.phase == Phase::kEnded) {
    has_stale_cgroup_ = true;
    free_storage();
    jobs_.remove_trees({around_.pod_run_directory(record_.uid)});
    if (record_.ip) around_.addresses.release(*record_.ip);
    record_.ip.reset();
  } else if (record_.phase == Phase::kSettingUp || record_.phase == Phase::kRunning) {
    const bool was_running = record_.phase == Phase::kRunning;
    has_stale_cgroup_ = true;
    move(Phase::kNew);
    for (ContainerState& state : record_.containers)
      state.start_probed = false;
    if (record_.shutdown_by) return;
    const std::string pod = record_.ns + "/" + record_.name;
    if (was_adopting)
      LOG(kInfo, "node: pod sandbox was lost", kv("pod", pod), kv("error", why));
    else
      log_unreported("node: pod sandbox was lost", {kv("pod", pod), kv("error", why)});
    if (was_running)
      event("SandboxChanged", "Pod sandbox changed, it will be killed and re-created.");
    else if (is_for_volume)
      fail_sandbox("FailedMount", join({"MountVolume.SetUp failed: ", why}));
    else
      fail_sandbox("FailedCreatePodSandBox", join({"Failed to create pod sandbox: ", why}));
  }
}

void PodActor::lose_container(size_t index) {
  ContainerState& state = record_.containers[index];
  port::ContainerRecord over;
  over.id = state.id();
  over.phase = port::ContainerPhase::kExited;
  over.exit_code = kUnknownExit;
  over.started = state.started;
  container_over(index, over);
  state.ended->reason = kUnknownReason;
  state.ended->message = kUnknownMessage;
}

// The sandbox took them along. Init containers run again in the next one.
void PodActor::lose_containers() {
  const auto tree = pod_tree();
  const std::vector<ContainerSpec> specs = containers_of(tree->root);
  for (size_t i = 0; i < record_.containers.size(); ++i) {
    ContainerState& state = record_.containers[i];
    if (state.alive()) lose_container(i);
    const bool again = record_.phase == Phase::kRunning && i < specs.size() && specs[i].init;
    if (again && state.run == RunState::kTerminated) {
      state.run = RunState::kWaiting;
      state.not_before = around_.ports.clock.now();
    }
  }
}

// After an adoption. The shim knows each container from its start until it is told to forget it:
// one that the record calls starting and nobody names was never started.
void PodActor::confirm_adopted() {
  confirm_by_.reset();
  for (const std::string& id : unconfirmed_) {
    for (size_t i = 0; i < record_.containers.size(); ++i) {
      ContainerState& state = record_.containers[i];
      if (state.id() != id || !state.alive()) continue;
      if (state.run == RunState::kStarting)
        state.run = RunState::kWaiting;
      else
        lose_container(i);
    }
  }
  unconfirmed_.clear();
}

// --- Probes

void PodActor::start_probes(size_t index, json::Node pod) {
  const std::vector<ContainerSpec> specs = containers_of(pod);
  if (index >= specs.size()) return;
  ContainerState& state = record_.containers[index];
  const json::Node container = specs[index].node;
  if (!state.start_probed && container["startupProbe"])
    return start_probe(index, container, ProbeType::kStartup);
  state.start_probed = true;
  if (!container["readinessProbe"]) state.ready = true;
  if (container["readinessProbe"]) start_probe(index, container, ProbeType::kReadiness);
  if (container["livenessProbe"]) start_probe(index, container, ProbeType::kLiveness);
}

void PodActor::start_probe(size_t index, json::Node container, ProbeType type) {
  ProbeListener& listener = *this;
  probes_.push_back(std::make_unique<Probe>(
      container, ProbePlace{attempt_place(index), type, place().pod_ip()}, listener));
}

// A container that was told to stop may still say that it takes no more requests.
void PodActor::stop_probes(size_t index) {
  const bool stopping = record_.containers[index].stopped_at.has_value();
  for (std::unique_ptr<Probe>& probe : probes_) {
    if (probe->container() != index) continue;
    if (stopping && probe->type() == ProbeType::kReadiness) continue;
    dead_probes_.push_back(std::move(probe));
  }
  std::erase(probes_, nullptr);
  if (!dead_probes_.empty()) schedule();
}

void PodActor::on_probe(size_t container, ProbeType type, bool healthy) {
  if (container >= record_.containers.size() || !pod_) return;
  ContainerState& state = record_.containers[container];
  if (state.run != RunState::kRunning || (state.stopped_at && type != ProbeType::kReadiness))
    return;
  schedule();
  const auto tree = pod_tree();
  const json::Node pod = tree->root;
  // The runtime cannot run a command meanwhile, which says nothing about the container.
  if (!healthy && (around_.host.disk_blocks_callers() || is_cri_down(around_)) &&
      !state.stopped_at && containers_of(pod)[container].node[probe_field(type)]["exec"]) {
    stop_probes(container);
    start_probes(container, pod);
  } else if (type == ProbeType::kReadiness) {
    state.ready = healthy;
  } else if (!healthy) {
    const std::string_view what = type == ProbeType::kLiveness ? "liveness" : "startup";
    state.kill_reason =
        join({"Container ", state.name, " failed ", what, " probe, will be restarted"});
    const json::Node spec = containers_of(pod)[container].node;
    const json::Node grace = spec[probe_field(type)]["terminationGracePeriodSeconds"];
    if (grace.is_integer()) state.kill_grace_s = grace.integer();
  } else if (type == ProbeType::kStartup) {
    stop_probes(container);
    state.start_probed = true;
    start_probes(container, pod);
  }
}

void PodActor::on_probe_failure(size_t container, ProbeType type, std::string_view why) {
  if (container >= record_.containers.size()) return;
  warn("Unhealthy", join({probe_name(type), " probe failed: ", why}),
       record_.containers[container].name);
}

void PodActor::on_probe_warning(size_t container, ProbeType type, std::string_view why) {
  if (container >= record_.containers.size()) return;
  warn("ProbeWarning", join({probe_name(type), " probe warning: ", why}),
       record_.containers[container].name);
}

}  // namespace coracle::node
