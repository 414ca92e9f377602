// SPDX-License-Identifier: GPL-2.0-or-later
// exec, attach and port-forward: the agent finds the pod, the pod its container.
#include "base/bytes.h"
#include "node/agent.h"
#include "node/runtime/command.h"
#include "node/runtime/container_start.h"

namespace coracle::node {

// --- Agent

Result<> Agent::check(const api::Object& pod, const api::PodCommand& command) const {
  const PodActor* actor = TRY(running(pod));
  if (actor->runs(command.container)) return {};
  // upstream pkg/kubelet GetExec, GetAttach
  return fail(Code::kBadRequest, join({"container not found (\"", command.container, "\")"}));
}

Result<std::unique_ptr<port::Command>> Agent::run(const api::Object& pod,
                                                  const api::PodCommand& command,
                                                  port::CommandEvents& events) {
  PodActor* actor = TRY(running(pod));
  return command.words.empty() ? actor->attach(command, events) : actor->run(command, events);
}

Result<std::unique_ptr<port::Stream>> Agent::connect(const api::Object& pod,
                                                     const port::Endpoint& to,
                                                     port::StreamEvents& events) {
  PodActor* actor = TRY(running(pod));
  return actor->connect(to, events);
}

// --- PodActor

// Also while its postStart hook does: who wants to know why that takes so long looks inside.
bool PodActor::runs(std::string_view container) const {
  const ContainerState* state = record_.find(container);
  return sandbox_ != nullptr && state != nullptr &&
         (state->run == RunState::kRunning || state->pid > 0);
}

Result<std::unique_ptr<port::Command>> PodActor::run(const api::PodCommand& command,
                                                     port::CommandEvents& events) {
  if (!runs(command.container))
    return fail(Code::kBadRequest, join({"container not found (\"", command.container, "\")"}));
  port::CommandOptions options;
  const ContainerState& state = *record_.find(command.container);
  options.id = state.id();
  options.process = TRY(joining_process(around_.ports.disk,
                                        config_directory(around_, record_.uid, state.directory()),
                                        command.words, command.terminal));
  options.input = command.input;
  options.terminal = command.terminal;
  options.scratch_directory = around_.pod_run_directory(record_.uid);
  return sandbox_->run(options, events);
}

// For probes and hooks; a container that is still at its postStart hook is run in all the same.
Result<std::unique_ptr<port::Command>> PodActor::run_in(size_t container,
                                                        const std::vector<std::string>& words,
                                                        port::CommandEvents& events) {
  if (sandbox_ == nullptr || container >= record_.containers.size())
    return fail(Code::kUnavailable, "the container is not running");
  if (around_.host.disk_blocks_callers())  // crun would hang beyond the reach of SIGKILL
    return fail(Code::kUnavailable, "the data disk of the node does not respond");
  port::CommandOptions options;
  options.id = record_.containers[container].id();
  options.process = TRY(joining_process(
      around_.ports.disk,
      config_directory(around_, record_.uid, record_.containers[container].directory()), words,
      false));
  options.kill_descendants = true;
  options.scratch_directory = around_.pod_run_directory(record_.uid);
  return sandbox_->run(options, events);
}

Result<std::unique_ptr<port::Command>> PodActor::attach(const api::PodCommand& command,
                                                        port::CommandEvents& events) {
  if (!runs(command.container) || !pod_)
    return fail(Code::kBadRequest, join({"container not found (\"", command.container, "\")"}));
  const auto tree = pod_tree();
  json::Node spec;
  for (const ContainerSpec& each : containers_of(tree->root)) {
    if (each.name() == command.container) spec = each.node;
  }
  AttachInput input = spec["stdinOnce"].boolean() ? AttachInput::kOnce : AttachInput::kShared;
  if (!command.input || !spec["stdin"].boolean()) input = AttachInput::kNone;
  const std::string id = record_.find(command.container)->id();
  return attach_to(*sandbox_, around_.ports.clock, id, input, events);
}

Result<std::unique_ptr<port::Stream>> PodActor::connect(const port::Endpoint& to,
                                                        port::StreamEvents& events) {
  if (sandbox_ == nullptr || record_.phase != Phase::kRunning)
    return fail(Code::kBadRequest, join({"sandbox of pod ", record_.name, " is not running"}));
  return sandbox_->connect(to, events);
}

}  // namespace coracle::node
