// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/detached_pod.h"

#include <utility>

#include "image/api/stop_signal.h"
#include "node/api/decide.h"
#include "node/api/spec.h"
#include "node/disk/record_file.h"
#include "node/runtime/command.h"

namespace coracle::node {

namespace {

constexpr const char* kShutdownSpecFile = "/shutdown.json";

void copy_fields(json::Node from, json::Node to, std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    if (from[name]) to.set(name, from[name]);
  }
}

}  // namespace

Result<> save_shutdown_spec(port::Disk& disk,
                            const std::string& directory,
                            json::Node pod,
                            std::string_view pod_ip) {
  json::Tree tree;
  const json::Node saved = tree.make_object();
  const json::Node spec = saved.object("spec");
  copy_fields(pod["spec"], spec, {"priority", "terminationGracePeriodSeconds"});
  for (const std::string_view list : {"initContainers", "containers"}) {
    for (const json::Node container : pod["spec"][list])
      copy_fields(container, spec.array(list).append_object(),
                  {"name", "restartPolicy", "lifecycle", "ports"});
  }
  saved.object("status").set("podIP", pod_ip);
  return disk.write_file(directory + kShutdownSpecFile, json::write(saved), 0600);
}

DetachedPod::DetachedPod(const DetachedPodPorts& ports,
                         std::string directory,
                         std::string run_directory)
    : ports_(ports),
      directory_(std::move(directory)),
      run_directory_(std::move(run_directory)),
      timer_(ports.clock.timer(*this)) {
  load();
  const std::string uid = directory_.substr(directory_.rfind('/') + 1);
  auto adopted = ports.runtime.adopt(uid, {directory_, run_directory_}, *this);
  if (adopted) sandbox_ = std::move(*adopted);
}

// Without a record no container is known, and the sandbox ends at once.
void DetachedPod::load() {
  if (const auto text = read_pod_record(ports_.disk, directory_, run_directory_)) {
    if (Result<PodRecord> record = parse_record(*text)) record_ = std::move(*record);
  }
  if (const auto text = ports_.disk.read_file(directory_ + kShutdownSpecFile)) {
    if (const Result<json::Node> saved = tree_.parse(*text)) pod_ = *saved;
  }
  if (!pod_) {
    pod_ = tree_.make_object();
    for (const ContainerState& state : record_.containers)
      pod_.object("spec").array("containers").append_object().set("name", state.name);
  }
  align(record_, pod_);
  record_.phase = Phase::kStopping;
  record_.reason.clear();
}

bool DetachedPod::is_critical() const {
  return is_critical_pod(pod_);
}

void DetachedPod::shut_down(Mono deadline) {
  if (record_.shutdown_by) return;
  record_.shutdown_by = deadline;
  record_.stopping_since = ports_.clock.now();
  schedule();
}

void DetachedPod::kill() {
  is_killed_ = true;
  schedule();
}

void DetachedPod::on_sandbox_ready() {
  is_connected_ = true;
  schedule();
}

void DetachedPod::on_container(const ContainerStatus& now) {
  for (ContainerState& state : record_.containers) {
    if (state.id() != now.id || now.phase == port::ContainerPhase::kStarting) continue;
    state.run =
        now.phase == port::ContainerPhase::kRunning ? RunState::kRunning : RunState::kTerminated;
  }
  schedule();
}

void DetachedPod::on_sandbox_lost(const SandboxLoss&) {
  is_lost_ = true;
}

void DetachedPod::on_alarm(port::Timer&) {
  if (!is_connected_ || is_lost_ || is_ending_ || !(is_killed_ || record_.shutdown_by)) return;
  const Mono now = ports_.clock.now();
  const Decision decision =
      is_killed_ ? Decision{{{ActionType::kEndSandbox, 0, Phase::kEnded, {}, {}}}, {}}
                 : decide(pod_, record_, now);
  for (const Action& action : decision.actions) {
    if (action.type == ActionType::kStop) stop_container(action.container);
    if (action.type == ActionType::kSignal) signal_container(action.container);
    if (action.type == ActionType::kKill) {
      record_.containers[action.container].killed = true;
      sandbox_->kill(record_.containers[action.container].id());
    }
    if (action.type == ActionType::kEndSandbox) {
      is_ending_ = true;
      hooks_.clear();
      sandbox_->end();
    }
  }
  if (!decision.actions.empty())
    schedule();
  else if (decision.again_at)
    timer_->arm(*decision.again_at);
}

void DetachedPod::stop_container(size_t index) {
  ContainerState& state = record_.containers[index];
  const Mono now = ports_.clock.now();
  state.stopped_at = now;
  const json::Node spec = containers_of(pod_)[index].node;
  state.signal_due = state.run != RunState::kRunning || !spec["lifecycle"]["preStop"];
  if (state.signal_due) return;
  state.hook_until = stop_deadline(pod_, record_, index, now);
  CommandRunner& runner = *this;
  hooks_.push_back(std::make_unique<Hook>(
      AttemptPlace{ports_.network, ports_.clock, ports_.random, runner, index}, HookType::kPreStop,
      spec, pod_["status"]["podIP"].string(), *state.hook_until - now,
      HookCallback(this, &DetachedPod::on_hook)));
}

void DetachedPod::signal_container(size_t index) {
  ContainerState& state = record_.containers[index];
  state.signal_due = false;
  state.signalled_at = ports_.clock.now();
  sandbox_->signal(state.id(), parse_stop_signal(state.stop_signal).value_or(kDefaultStopSignal));
}

void DetachedPod::on_hook(size_t container, HookType, bool, std::string_view) {
  record_.containers[container].hook_until.reset();
  record_.containers[container].signal_due = true;
  schedule();
}

Result<std::unique_ptr<port::Command>> DetachedPod::run_in(size_t container,
                                                           const std::vector<std::string>& words,
                                                           Duration timeout,
                                                           port::CommandEvents& events) {
  const ContainerState& state = record_.containers[container];
  return exec_in(
      *sandbox_,
      {.id = state.id(), .directory = state.directory(), .words = words, .timeout = timeout},
      events);
}

}  // namespace coracle::node
