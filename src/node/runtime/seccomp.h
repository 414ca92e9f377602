// SPDX-License-Identifier: GPL-2.0-or-later
// Seccomp profiles, as linux.seccomp of the OCI configuration.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "json/tree.h"
#include "port/disk.h"

namespace coracle::node {

// The seccompProfile that applies. Null if the container is unconfined, as it is without one.
json::Node seccomp_profile(json::Node pod, json::Node container);

// RuntimeDefault: an allow list, which capabilities extend.
std::string default_seccomp(const std::vector<std::string_view>& capabilities);

// Localhost: the file `name` in the first of the profile directories that has it.
Result<std::string> localhost_seccomp(port::Disk& disk,
                                      const std::string& data_directory,
                                      std::string_view name);

}  // namespace coracle::node
