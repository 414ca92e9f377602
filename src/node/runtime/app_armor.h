// SPDX-License-Identifier: GPL-2.0-or-later
// appArmorProfile. A container without one is not confined.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "json/tree.h"
#include "port/disk.h"
#include "port/sandbox.h"

namespace coracle::node {

// The name of the container's profile; empty if it has none. If the default profile is not loaded
// yet, its text goes into `directory` and a step that loads it into `steps`. The error is the
// message of CreateContainerConfigError.
Result<std::string> prepare_app_armor(port::Disk& disk,
                                      json::Node pod,
                                      json::Node container,
                                      const std::string& directory,
                                      std::vector<port::SandboxMount>& steps);

}  // namespace coracle::node
