// SPDX-License-Identifier: GPL-2.0-or-later
// The directory that CSI drivers know as /var/lib/kubelet. It may be elsewhere on the node, as with
// a read-only root. Then the drivers' hostPath volumes and the paths that they name are translated.
#pragma once

#include <string>
#include <string_view>

#include "json/tree.h"
#include "port/disk.h"

namespace coracle::node {

inline constexpr std::string_view kKubeletDirectory = "/var/lib/kubelet";

// kKubeletDirectory if it can be written, or else a directory below `run_directory`.
std::string default_kubelet_directory(port::Disk& disk, const std::string& run_directory);

// kKubeletDirectory itself, or a part of it that CSI uses.
bool is_kubelet_path(std::string_view path);
bool mounts_kubelet_path(json::Node pod);
// Where such a path is on the node. Any other path stays as it is.
std::string translate_kubelet_path(std::string_view path, std::string_view directory);
Result<> make_kubelet_directories(port::Disk& disk, std::string_view directory);

}  // namespace coracle::node
