// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/runtime_check.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/report/node_warnings.h"

namespace coracle::daemon {

namespace {

constexpr size_t kCheckOutputBytesMax = 512;
constexpr Duration kCheckPauseWhileFailing = seconds(30);

bool fails_to_start(const node::PodRecord& pod) {
  if (pod.phase == node::Phase::kNew) return pod.retry_backoff.is_active();
  return std::ranges::any_of(pod.containers, [](const node::ContainerState& state) {
    return !state.alive() && (state.waiting_reason == "CreateContainerConfigError" ||
                              (state.ended && state.ended->reason == "StartError"));
  });
}

bool has_started_since(const node::PodRecord& pod, Mono time) {
  return std::ranges::any_of(pod.containers, [&](const node::ContainerState& state) {
    return state.running_since && *state.running_since > time;
  });
}

}  // namespace

RuntimeCheck::RuntimeCheck(port_linux::Machine& machine, const Config& config, node::Agent& agent)
    : machine_(machine),
      config_(config),
      agent_(agent) {
  subscription_ = agent_.subscribe_to_ticks({this, &RuntimeCheck::on_lease_tick});
  start();
}

Result<> RuntimeCheck::outcome() const {
  if (!problem_) return fail(Code::kUnavailable, "this node is still trying to start a container");
  return problem_->empty() ? Result<>() : fail(Code::kUnavailable, *problem_);
}

void RuntimeCheck::on_lease_tick() {
  if (is_running_ || machine_.clock().now() < started_ + pause_.delay()) return;
  const bool is_suspect = std::ranges::any_of(
      agent_.actors(), [](const auto& pod) { return fails_to_start(pod.second->record()); });
  if (is_suspect || !outcome()) return start();
  pause_.reset();
}

void RuntimeCheck::start() {
  started_ = machine_.clock().now();
  if (outcome())
    pause_.next();
  else
    pause_.next(kCheckPauseWhileFailing);
  port::SpawnOptions options;
  options.arguments = {"/proc/self/exe",
                       "check",
                       "container",
                       "--config=/dev/null",
                       "--boot-config=/dev/null",
                       "--kernel-cmdline=/dev/null",
                       "--run-dir=" + config_.run_dir,
                       "--cgroup-parent=" + config_.cgroup_parent,
                       "--crun=" + config_.crun,
                       "--shim=" + config_.shim};
  if (const char* path = std::getenv("PATH")) options.environment = {join({"PATH=", path})};
  options.capture_output = true;
  output_.clear();
  Result<std::unique_ptr<port::Process>> process = machine_.processes().spawn(options, *this);
  if (!process) return report(process.error().message);
  process_ = std::move(*process);
  is_running_ = true;
}

void RuntimeCheck::on_output(std::string_view bytes) {
  if (output_.size() < kCheckOutputBytesMax) output_ += bytes.substr(0, kCheckOutputBytesMax);
}

void RuntimeCheck::on_exit(int code, int signal) {
  is_running_ = false;
  const bool has_proof = std::ranges::any_of(agent_.actors(), [&](const auto& pod) {
    return has_started_since(pod.second->record(), started_);
  });
  if ((code == 0 && signal == 0) || has_proof) return report({});
  report(trim(output_).empty() ? "run `coracle check`" : cluster::report_text(trim(output_)));
}

void RuntimeCheck::report(const std::string& cause) {
  const std::string problem = cause.empty() ? cause : "cannot start a container: " + cause;
  const bool was_failing = problem_ && !problem_->empty();
  problem_ = problem;
  if (was_failing == !problem.empty()) return;  // The cause names a new directory each time.
  if (was_failing)
    LOG(kInfo, "node: containers start again");
  else
    LOG(kError, "node: not ready; running Pods go on", kv("error", problem));
  agent_.set_runtime_problem(problem);
}

}  // namespace coracle::daemon
