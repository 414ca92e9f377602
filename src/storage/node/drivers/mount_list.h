// SPDX-License-Identifier: GPL-2.0-or-later
// <data>/mounts.json: the volumes that drivers may have mounted on this node.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "storage/node/drivers/volume_driver.h"

namespace coracle::node {

inline constexpr const char* kMountListName = "/mounts.json";

std::string mount_list_text(const std::vector<VolumeMount>& mounts);
Result<std::vector<VolumeMount>> parse_mount_list(std::string_view text);

}  // namespace coracle::node
