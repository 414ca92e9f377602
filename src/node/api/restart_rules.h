// SPDX-License-Identifier: GPL-2.0-or-later
// A container's own restartPolicy and restartPolicyRules.
#pragma once

#include <cstdint>
#include <string_view>

#include "json/tree.h"
#include "node/api/record.h"
#include "node/api/spec.h"

namespace coracle::node {

inline constexpr std::string_view kRestartingAll = "RestartingAllContainers";

enum class RestartRule : uint8_t { kNone, kRestart, kRestartAll };

RestartPolicy restart_policy(json::Node pod, json::Node container);  // its own, or the Pod's
RestartRule matching_rule(json::Node container, int exit_code);      // the first one
bool may_restart_all(json::Node pod);

// Once no container runs: the Pod begins again with its first init container, in the same sandbox.
void reset_containers(PodRecord& record, json::Node pod, Mono now);

// A power cut may have taken the record, or its last changes. Containers that have run, by the
// Pod's status, count as ended: their restart policy applies, and a new start is a restart.
void recall_runs(PodRecord& record, json::Node pod, Wall now);

}  // namespace coracle::node
