// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/container_tracker.h"

#include "base/bytes.h"
#include "node/api/container_paths.h"
#include "node/api/decide.h"
#include "node/api/restart_rules.h"
#include "node/logs/log_buffers.h"
#include "node/logs/log_reader.h"
#include "node/pod/start_metrics.h"

namespace coracle::node {

namespace {

constexpr size_t kMessageBytesMax = 4096;     // upstream MaxContainerTerminationMessageLength
constexpr size_t kLogMessageBytesMax = 2048;  // ...LogLength
constexpr int64_t kLogMessageLinesMax = 80;
constexpr int kStartErrorExit = 128;               // as containerd reports it
constexpr Duration kMessageWaitMax = seconds(10);  // A hanging disk must not hide an exit.
constexpr Duration kConfirmWithin = seconds(5);
constexpr Duration kQuietReplacement = seconds(2);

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

void ContainerTracker::on_status(const ContainerStatus& now) {
  context_.schedule();
  std::erase(unconfirmed_, now.id);
  for (size_t i = 0; i < record_.containers.size(); ++i) {
    ContainerState& state = record_.containers[i];
    if (!now.id.starts_with(state.name) || state.id() != now.id) continue;
    if (!state.alive())
      break;  // known to be over: the shim was asked to forget it and did not hear
    if (!now.runtime_id.empty()) {
      state.runtime_id = now.runtime_id;
      sandbox_.note_cgroup(now);
      storage_.link_container(state, now.writable_layer);
    }
    if (now.phase == port::ContainerPhase::kRunning) return on_running(i, now);
    if (now.phase == port::ContainerPhase::kStarting) return;
    on_exited(i, now);
    return storage_.remove_layer(state);
  }
  sandbox_.kill(now.id);
  sandbox_.forget(now.id);
}

void ContainerTracker::on_running(size_t index, const ContainerStatus& now) {
  ContainerState& state = record_.containers[index];
  state.pid = now.pid;
  state.started = now.started;
  if (state.run == RunState::kRunning) return;  // adopted
  state.running_since = context_.now();
  context_.event("Started", "Container started", state.name);
  const auto tree = context_.tree();
  const json::Node pod = tree->root;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  count_container_start(record_, specs, index, context_.now());
  runs_.on_container_started(pod);
  lifecycle_.on_started(index, pod);
}

void ContainerTracker::on_exited(size_t index, const ContainerStatus& now) {
  ContainerState& state = record_.containers[index];
  ASSERT(state.alive());
  const auto tree = context_.tree();
  const json::Node pod = tree->root;
  Termination end;
  end.attempt = state.attempt;
  end.runtime_id = state.runtime_id;
  end.started = now.started.ns != 0 ? now.started : state.started;
  end.finished = now.finished.ns != 0 ? now.finished : node_.ports.clock.wall();
  const std::vector<ContainerSpec> specs = containers_of(pod);
  if (now.phase == port::ContainerPhase::kFailedToStart) {
    end.exit_code = kStartErrorExit;
    end.reason = "StartError";
    end.message = now.message;
    context_.warn("Failed", join({"Error: ", now.message}), state.name);
  } else {
    end.exit_code = now.exit_code;
    end.signal = now.signal;
    const bool failed = now.exit_code != 0;
    const bool oom = failed && sandbox_.was_oom_killed(now);
    end.reason = oom ? "OOMKilled" : failed ? "Error" : "Completed";
    if (index < specs.size()) read_termination_message(specs[index], state, failed);
  }
  // One that never started has no start to measure from, and must not be tried again and again.
  const bool ran = end.started.ns != 0;
  const Duration lasted =
      state.running_since ? context_.now() - *state.running_since : end.finished - end.started;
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
    replaced_ = {index, context_.now()};
  if (index < specs.size()) count_container_end(specs[index], end);
  state.run = RunState::kTerminated;
  state.ready = false;
  state.pid = 0;
  state.waiting_reason.clear();
  state.waiting_message.clear();
  lifecycle_.on_exited(index);
  state.not_before = context_.now() + state.back_off.delay();
  if (index < specs.size() && !specs[index].sidecar) state.start_probed = false;
  state.ended = std::move(end);
  context_.save();
  if (sandbox_.exists()) context_.jobs.then([this, id = now.id] { sandbox_.forget(id); });
}

void ContainerTracker::read_termination_message(const ContainerSpec& spec,
                                                const ContainerState& state,
                                                bool failed) {
  const bool use_log =
      failed && spec.node["terminationMessagePolicy"].string() == "FallbackToLogsOnError";
  const auto read = [files = node_.files(), uid = record_.uid, state, use_log] {
    return termination_message(files, uid, state, use_log);
  };
  ++unread_messages_;
  messages_due_ = context_.now() + kMessageWaitMax;
  context_.jobs.run(read,
                    [this, name = state.name, attempt = state.attempt](const std::string& message) {
                      --unread_messages_;
                      context_.schedule();
                      ContainerState* now = record_.find(name);
                      if (now == nullptr) return;
                      for (std::optional<Termination>* end : {&now->ended, &now->before}) {
                        if (*end && (*end)->attempt == attempt && (*end)->message.empty())
                          (*end)->message = message;
                      }
                    });
}

// A kubelet changes a container's image in one step, so a quick change never shows as not ready.
std::optional<Mono> ContainerTracker::status_not_before() const {
  if (replaced_ && record_.phase == Phase::kRunning &&
      record_.containers[replaced_->first].run != RunState::kRunning &&
      context_.now() < replaced_->second + kQuietReplacement)
    return replaced_->second + kQuietReplacement;
  if (unread_messages_ > 0) return messages_due_;
  return std::nullopt;
}

// --- Losses and adoption

void ContainerTracker::lose_container(size_t index) {
  ContainerState& state = record_.containers[index];
  ContainerStatus over;
  over.id = state.id();
  over.phase = port::ContainerPhase::kExited;
  over.exit_code = kUnknownExit;
  over.started = state.started;
  on_exited(index, over);
  state.ended->reason = kUnknownReason;
  state.ended->message = kUnknownMessage;
}

// The sandbox took them along. Init containers run again in the next one.
void ContainerTracker::on_sandbox_lost() {
  confirm_by_.reset();
  const auto tree = context_.tree();
  const std::vector<ContainerSpec> specs = containers_of(tree->root);
  for (size_t i = 0; i < record_.containers.size(); ++i) {
    if (record_.containers[i].alive()) lose_container(i);
  }
  if (has_finished(tree->root, record_)) return;
  for (size_t i = 0; i < record_.containers.size(); ++i) {
    ContainerState& state = record_.containers[i];
    if (record_.phase <= Phase::kRunning) state.start_probed = false;
    const bool again = record_.phase == Phase::kRunning && i < specs.size() && specs[i].init;
    if (again && state.run == RunState::kTerminated) {
      state.run = RunState::kWaiting;
      state.not_before = context_.now();
    }
  }
}

void ContainerTracker::begin_adoption() {
  for (const ContainerState& state : record_.containers) {
    if (state.alive()) unconfirmed_.push_back(state.id());
  }
}

void ContainerTracker::on_adopted() {
  confirm_by_ = context_.now() + kConfirmWithin;
}

// After an adoption. The shim knows each container from its start until it is told to forget it:
// one that the record calls starting and nobody names was never started.
void ContainerTracker::confirm_adopted() {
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

void ContainerTracker::begin_step() {
  if (confirm_by_ && context_.now() >= *confirm_by_) confirm_adopted();
}

void ContainerTracker::end_step() {
  for (const ContainerState& state : record_.containers) {
    if (state.layer.empty() || !state.alive() || !state.running_since) continue;
    const Mono recovered = *state.running_since + kLogBufferAgeMax;  // its record is due then
    if (recovered > context_.now()) context_.wake(recovered);
  }
  if (confirm_by_) context_.wake(*confirm_by_);
}

}  // namespace coracle::node
