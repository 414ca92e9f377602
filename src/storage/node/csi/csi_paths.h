// SPDX-License-Identifier: GPL-2.0-or-later
// Where a driver stages and publishes a volume: the kubelet's layout, which some drivers parse.
#pragma once

#include <string>
#include <string_view>

#include "storage/node/drivers/volume_driver.h"

namespace coracle::node {

// `root` is the kubelet directory, as the driver or the node sees it.
std::string staging_path(const VolumeMount& mount, std::string_view root = kKubeletDirectory);
std::string target_path(const VolumeMount& mount, std::string_view root = kKubeletDirectory);

// These block. Nothing is removed recursively, so a volume that is still mounted loses nothing.
Result<> make_staging_directory(port::Disk& disk, const VolumeMount& mount, std::string_view root);
Result<> make_target_parent(port::Disk& disk, const VolumeMount& mount, std::string_view root);
Result<> remove_target(port::Disk& disk, const VolumeMount& mount, std::string_view root);
Result<> remove_staging_directory(port::Disk& disk,
                                  const VolumeMount& mount,
                                  std::string_view root);

}  // namespace coracle::node
