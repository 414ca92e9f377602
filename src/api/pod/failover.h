// SPDX-License-Identifier: GPL-2.0-or-later
// Pods that are replaced within seconds when their node goes silent.
#pragma once

#include <string_view>

#include "api/object.h"
#include "api/skim.h"
#include "base/time.h"

namespace coracle::api {

inline constexpr std::string_view kFailoverLabel = "coracle.io/failover";
// Of a Node that runs such a Pod, and therefore sends heartbeats more often. The value is its boot
// ID, so the annotation ends with that boot.
inline constexpr std::string_view kFastHeartbeatAnnotation = "coracle.io/fast-heartbeat";
inline constexpr Duration kFastHeartbeat = seconds(2);
inline constexpr Duration kFastHeartbeatGrace = seconds(12);
// The message of a Node's condition Ready, as the kubelet words it. Its reason is not specific.
inline constexpr std::string_view kShuttingDown = "node is shutting down";

// Of a Node whose daemon has exited and left such Pods running. The value is its boot ID.
inline constexpr std::string_view kDaemonStoppedAnnotation = "coracle.io/daemon-stopped";

inline bool has_stopped_daemon(const Object& node) {
  const std::string_view boot =
      skim(node.text(), {"metadata", "annotations", kDaemonStoppedAnnotation});
  return !boot.empty() && boot == skim(node.text(), {"status", "nodeInfo", "bootID"});
}

inline bool wants_fast_failover(const Object& pod) {
  return skim(pod.text(), {"metadata", "labels", kFailoverLabel}) == "fast";
}

}  // namespace coracle::api
