// SPDX-License-Identifier: GPL-2.0-or-later
// What the controllers of volumes share: binder, local-path provisioner, protection.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "controllers/owners.h"

namespace coracle::controllers {

inline constexpr std::string_view kStorageProvisioner = "volume.kubernetes.io/storage-provisioner";
inline constexpr std::string_view kOldStorageProvisioner =
    "volume.beta.kubernetes.io/storage-provisioner";
inline constexpr std::string_view kClaimProtection = "kubernetes.io/pvc-protection";
inline constexpr std::string_view kVolumeProtection = "kubernetes.io/pv-protection";

// Whether the Node of a local-path volume exists, or may exist but cannot be read.
bool has_pinned_node(const api::State& state, json::Node volume);
// Writes the path and the node affinity of the local-path volume `name` on that Node.
void place_local_volume(json::Node spec, std::string_view name, json::Node node);

}  // namespace coracle::controllers
