// SPDX-License-Identifier: GPL-2.0-or-later
// The labels that a node may set on its own Node (upstream k8s.io/kubelet pkg/apis).
#pragma once

#include <string_view>

namespace coracle::api {

// False for keys below kubernetes.io and k8s.io, except those that describe the machine. Workloads
// are placed by the others, so a node that could set them could attract Pods and their Secrets.
bool node_may_set_label(std::string_view key);

// Every agent's certificate has this group. A server of release 0.2.0 lets an agent without it set
// other labels too.
inline constexpr std::string_view kRestrictedLabelsGroup = "coracle:restricted-labels";

}  // namespace coracle::api
