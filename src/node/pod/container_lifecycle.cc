// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/container_lifecycle.h"

#include <algorithm>

#include "base/bytes.h"
#include "image/api/stop_signal.h"
#include "node/api/decide.h"

namespace coracle::node {

namespace {

constexpr Duration kPostStartMax = minutes(24 * 60);  // upstream sets no limit at all

}  // namespace

void ContainerLifecycle::on_started(size_t index, json::Node pod) {
  const std::vector<ContainerSpec> specs = containers_of(pod);
  const bool has_hook = index < specs.size() && specs[index].node["lifecycle"]["postStart"];
  if (!has_hook) return mark_running(index, pod);
  start_hook(index, HookType::kPostStart, specs[index].node, kPostStartMax);
}

// Until its postStart hook is done, a container is still starting.
void ContainerLifecycle::mark_running(size_t index, json::Node pod) {
  record_.containers[index].run = RunState::kRunning;
  if (pod) probes_.start(index, pod);
}

// All containers wait together, since a hook may need the others. The grace period begins
// afterwards.
bool ContainerLifecycle::has_turn_to_stop(size_t index, json::Node pod) {
  constexpr Duration kUrgentGrace = seconds(2);  // as of an eviction or a forced deletion
  if (stop_turn_since_ || record_.phase != Phase::kStopping) return true;
  const Mono now = context_.now();
  const auto has_command = [](const ContainerSpec& spec) {
    return static_cast<bool>(spec.node["lifecycle"]["preStop"]["exec"]);
  };
  const AttemptPlace place = sandbox_.attempt_place(index);
  if (!pod || place.hook_commands == nullptr ||
      std::ranges::none_of(containers_of(pod), has_command))
    return true;
  if (stop_turn_.is_open()) record_.stopping_since = now;
  if (stop_deadline(pod, record_, index, now) <= now + kUrgentGrace) {
    stop_turn_.close();
  } else if (stop_turn_.amount() == 0) {
    if (stop_turn_.is_waiting()) return false;
    stop_turn_.open(*place.hook_commands, place.owner);
    if (!stop_turn_.request(1, *this, std::nullopt)) return false;
  }
  stop_turn_since_ = now;
  return true;
}

void ContainerLifecycle::stop(size_t index, json::Node pod) {
  ContainerState& state = record_.containers[index];
  const Mono now = context_.now();
  ASSERT(state.alive());
  state.stopped_at = now;
  probes_.stop(index);
  std::string why = state.kill_reason;
  if (why.empty() && record_.phase == Phase::kRunning && !record_.shutdown_by)
    why = join({"Container ", state.name, " definition changed, will be restarted"});
  if (why.empty()) why = join({"Stopping container ", state.name});
  context_.event("Killing", why, state.name);
  const json::Node spec = pod ? containers_of(pod)[index].node : json::Node();
  const json::Node hook = spec["lifecycle"]["preStop"];
  if (state.run != RunState::kRunning || !hook) return send_stop_signal(index);
  state.hook_until = stop_deadline(pod, record_, index, now);
  start_hook(index, HookType::kPreStop, spec, *state.hook_until - now);
}

void ContainerLifecycle::signal(size_t index) {
  record_.containers[index].signal_due = false;
  record_.containers[index].signalled_at = context_.now();
  send_stop_signal(index);
}

void ContainerLifecycle::send_stop_signal(size_t index) {
  const ContainerState& state = record_.containers[index];
  sandbox_.signal(state.id(), parse_stop_signal(state.stop_signal).value_or(kDefaultStopSignal));
}

void ContainerLifecycle::kill(size_t index) {
  record_.containers[index].killed = true;
  sandbox_.kill(record_.containers[index].id());
}

void ContainerLifecycle::on_exited(size_t index) {
  for (std::unique_ptr<Hook>& hook : hooks_) {
    if (hook->container() == index) cancelled_.push_back(std::move(hook));
  }
  std::erase(hooks_, nullptr);
  ContainerState& state = record_.containers[index];
  state.kill_reason.clear();
  state.kill_grace_s.reset();
  state.stopped_at.reset();
  state.hook_until.reset();
  state.signal_due = false;
  state.signalled_at.reset();
  state.killed = false;
  probes_.stop(index);
}

void ContainerLifecycle::start_hook(size_t index,
                                    HookType type,
                                    json::Node container,
                                    Duration limit) {
  hooks_.push_back(std::make_unique<Hook>(sandbox_.attempt_place(index), type, container,
                                          context_.place().pod_ip(), limit,
                                          HookCallback(this, &ContainerLifecycle::on_hook)));
}

void ContainerLifecycle::on_hook(size_t container, HookType type, bool ok, std::string_view why) {
  context_.schedule();
  if (container >= record_.containers.size()) return;
  ContainerState& state = record_.containers[container];
  const auto tree = context_.tree();
  const json::Node pod = tree->root;
  if (type == HookType::kPreStop) {
    if (!ok) context_.warn("FailedPreStopHook", join({"PreStopHook failed: ", why}), state.name);
    if (state.hook_until) state.hook_until = context_.now();
  } else if (!ok) {
    context_.warn("FailedPostStartHook", join({"PostStartHook failed: ", why}), state.name);
    if (state.alive()) state.kill_reason = "FailedPostStartHook";
  } else if (state.run == RunState::kStarting && pod) {
    mark_running(container, pod);
  }
}

void ContainerLifecycle::begin_step(json::Node pod) {
  cancelled_.clear();
  std::erase_if(hooks_, [](const auto& hook) { return hook->over(); });
  for (size_t i = 0; i < record_.containers.size(); ++i) {
    ContainerState& state = record_.containers[i];
    if (!state.hook_until) continue;
    // Who deletes a pod once more may leave it less time.
    if (state.stopped_at)
      state.hook_until =
          std::min(*state.hook_until, stop_deadline(pod, record_, i, *state.stopped_at));
    if (context_.now() < *state.hook_until) continue;
    state.hook_until.reset();
    state.signal_due = state.alive();
  }
}

void ContainerLifecycle::end_step() {
  const bool holds_turn =
      stop_turn_since_ && !hooks_.empty() && context_.now() < *stop_turn_since_ + kHookTurnMax;
  if (holds_turn && stop_turn_.is_open())
    context_.wake(*stop_turn_since_ + kHookTurnMax);
  else if (!stop_turn_.is_waiting() ||
           !std::ranges::any_of(record_.containers, &ContainerState::alive))
    stop_turn_.close();
  for (const ContainerState& state : record_.containers) {
    if (state.hook_until) context_.wake(*state.hook_until);
  }
}

}  // namespace coracle::node
