// SPDX-License-Identifier: GPL-2.0-or-later
// hostUsers: false. The Pod's shim holds a user namespace that owns the Pod's other namespaces.
// Layers and volumes are shown through ID-mapped mounts, so no file on disk changes its owner. The
// runtime works as the Pod's root, who cannot enter the Pod's directories: it gets each mount in a
// staging directory that exists only in the shim's mount namespace.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "json/tree.h"
#include "node/api/record.h"
#include "port/sandbox.h"

namespace coracle::node {

inline constexpr uint32_t kIdsPerPod = 65'536;
// Every directory above it must be searchable by everybody. The node sees it empty.
inline constexpr std::string_view kStagingDirectory = "/run/coracle-userns";

// The node's ID for the Pod's root; 0 for a Pod without a user namespace. It follows from the Pod's
// address, so no two Pods share IDs and nothing more is stored.
uint32_t first_host_id(json::Node pod, const PodRecord& record);

port::SandboxMount user_namespace_mount(uint32_t first_id);  // for the sandbox
std::string user_namespace_path(int64_t sandbox_pid);

// Adds the mount that shows `source` in the staging directory, and returns the path there.
// `container` is unique in the Pod.
enum class IdMapping : uint8_t { kApply, kAlreadyApplied };
std::string stage_mount(std::vector<port::SandboxMount>& mounts,
                        std::string_view container,
                        const std::string& source,
                        IdMapping mapping);

}  // namespace coracle::node
