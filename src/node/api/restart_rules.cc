// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/restart_rules.h"

#include "node/api/decide.h"

namespace coracle::node {
namespace {

bool restarts_all(json::Node rule) {
  return rule["action"].string() == "RestartAllContainers";
}

void recall_run(ContainerState& state, json::Node reported, Wall now) {
  const json::Node ended = reported["terminated"];
  const json::Node run = ended ? ended : reported["running"];
  if (!run) return;
  state.run = RunState::kTerminated;
  state.pid = 0;
  state.interrupted = true;
  Termination& end = state.ended.emplace();
  end.exit_code = ended ? static_cast<int>(ended["exitCode"].integer()) : kUnknownExit;
  end.reason = ended ? ended["reason"].string() : kUnknownReason;
  end.message = ended ? ended["message"].string() : kUnknownMessage;
  end.started = parse_rfc3339(run["startedAt"].string()).value_or(now);
  end.finished = parse_rfc3339(run["finishedAt"].string()).value_or(now);
}

}  // namespace

RestartPolicy restart_policy(json::Node pod, json::Node container) {
  const std::string_view own = container["restartPolicy"].string();
  if (own.empty()) return restart_policy(pod);
  if (own == "Never") return RestartPolicy::kNever;
  return own == "OnFailure" ? RestartPolicy::kOnFailure : RestartPolicy::kAlways;
}

RestartRule matching_rule(json::Node container, int exit_code) {
  for (const json::Node rule : container["restartPolicyRules"]) {
    bool is_listed = false;
    for (const json::Node code : rule["exitCodes"]["values"])
      is_listed = is_listed || code.integer() == exit_code;
    if (is_listed == (rule["exitCodes"]["operator"].string() == "In"))
      return restarts_all(rule) ? RestartRule::kRestartAll : RestartRule::kRestart;
  }
  return RestartRule::kNone;
}

bool may_restart_all(json::Node pod) {
  for (const std::string_view list : {"initContainers", "containers"}) {
    for (const json::Node container : pod["spec"][list]) {
      for (const json::Node rule : container["restartPolicyRules"]) {
        if (restarts_all(rule)) return true;
      }
    }
  }
  return false;
}

// Each container keeps its back-off, so a Pod that fails at once does not restart in a tight loop.
void reset_containers(PodRecord& record, json::Node pod, Mono now) {
  record.restarts_all = false;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  for (size_t i = 0; i < specs.size(); ++i) {
    ContainerState& state = record.containers[i];
    if (specs[i].ephemeral || !state.ended) continue;
    state.again = true;
    state.start_probed = false;
    if (specs[i].init) state.run = RunState::kWaiting;
    if (specs[i].init || state.not_before <= now) state.waiting_reason = kRestartingAll;
  }
}

void recall_runs(PodRecord& record, json::Node pod, Wall now) {
  const bool never_restarts = restart_policy(pod) == RestartPolicy::kNever;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  for (const ContainerSpec& spec : specs) {
    ContainerState& state = *record.find(spec.name());
    if (state.ended || state.before || spec.sidecar || (spec.init && !never_restarts)) continue;
    const std::string_view list = spec.init ? "initContainerStatuses" : "containerStatuses";
    for (const json::Node known : pod["status"][list]) {
      if (known["name"].string() != state.name) continue;
      if (state.run == RunState::kWaiting || (spec.init && known["state"]["terminated"]))
        recall_run(state, known["state"], now);
    }
  }
  if (record.phase >= Phase::kRunning || has_finished(pod, record)) return;
  for (size_t i = 0; i < specs.size() && specs[i].init; ++i)  // They run in each new sandbox.
    record.containers[i].run = RunState::kWaiting;
}

}  // namespace coracle::node
