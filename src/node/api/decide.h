// SPDX-License-Identifier: GPL-2.0-or-later
// What to do next for one pod: a pure function of its object, its record and the time. Called again
// after every change until it has nothing to do; each action changes the record, so it never
// repeats one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "json/tree.h"
#include "node/api/record.h"
#include "node/api/spec.h"

namespace coracle::node {

enum class ActionType : uint8_t {
  kCreateSandbox,     // volumes, address, sandbox
  kMove,              // to `phase`
  kFail,              // the pod fails as a whole: `reason`, `message`
  kStart,             // container
  kStop,              // container: preStop, or the stop signal if it has none
  kSignal,            // container: stop signal after preStop
  kKill,              // container: SIGKILL
  kShowImageBackOff,  // container: ErrImagePull becomes ImagePullBackOff
  kShowCrashLoop,     // container: waits as CrashLoopBackOff
  kResetAll,          // after a rule with RestartAllContainers
  kEndSandbox,
  kDelete,  // DELETE with grace 0 at the API
};

struct Action {
  ActionType type = ActionType::kMove;
  size_t container = 0;
  Phase phase = Phase::kNew;
  std::string reason;
  std::string message;
};

struct Decision {
  std::vector<Action> actions;
  std::optional<Mono> again_at;
};

inline constexpr Duration kBackOffForgottenAfter = minutes(10);

Decision decide(json::Node pod, const PodRecord& record, Mono now);

bool must_stop(json::Node pod, const PodRecord& record);
Duration grace_period(json::Node pod, const PodRecord& record);  // short after a forced deletion
// When a container that was told to stop has had its time.
Mono stop_deadline(json::Node pod, const PodRecord& record, size_t container, Mono told);
// Whether a terminated container will be started again under the pod's rules.
bool will_restart(json::Node pod, const ContainerSpec& spec, const ContainerState& state);
// A new sandbox would have nothing to run: all containers have ended for good, or an init container
// of a Pod that never restarts has failed.
bool has_finished(json::Node pod, const PodRecord& record);
// All init containers did their part (sidecars: started).
bool is_initialized(json::Node pod, const PodRecord& record);

}  // namespace coracle::node
