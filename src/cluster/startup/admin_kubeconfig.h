// SPDX-License-Identifier: GPL-2.0-or-later
// The file of the options write-kubeconfig and write-kubeconfig-mode.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "config/config.h"
#include "port/disk.h"

namespace coracle::cluster {

Result<uint32_t> kubeconfig_mode(const Config& config);

// Other users cannot enter the data directory. If the mode is meant to let them read a file there,
// they get a copy in the run directory.
Result<> write_admin_kubeconfig(port::Disk& disk, const Config& config, const std::string& text);
// Takes the administrator's key out of all those files. `directory` has the server's files, among
// which one names the file of write-kubeconfig.
Result<> remove_admin_kubeconfig(port::Disk& disk,
                                 const Config& config,
                                 const std::string& directory);
inline constexpr const char* kKubeconfigPathFile = "/kubeconfig-path";

// A server always writes this file. That of write-kubeconfig may have another current context.
std::string own_kubeconfig_path(const Config& config);

}  // namespace coracle::cluster
