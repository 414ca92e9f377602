// SPDX-License-Identifier: GPL-2.0-or-later
// What the controllers of volumes share: binder, local-path provisioner, protection.
#pragma once

#include <string_view>
#include <vector>

#include "controllers/owners.h"

namespace coracle::controllers {

inline constexpr std::string_view kStorageProvisioner = "volume.kubernetes.io/storage-provisioner";
inline constexpr std::string_view kOldStorageProvisioner =
    "volume.beta.kubernetes.io/storage-provisioner";
inline constexpr std::string_view kClaimProtection = "kubernetes.io/pvc-protection";
inline constexpr std::string_view kVolumeProtection = "kubernetes.io/pv-protection";

std::vector<Parsed> users_of(const api::State& state, const api::Object& claim);  // pods

}  // namespace coracle::controllers
