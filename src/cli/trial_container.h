// SPDX-License-Identifier: GPL-2.0-or-later
// The last step of `coracle check`: starts a container as the node agent does, through the shim
// and crun, on an overlay, and reads from the kernel whether it is confined. It needs no image: its
// program is the shim, which is static.
#pragma once

#include <string>

#include "base/result.h"
#include "config/config.h"

namespace coracle::cli {

// Works in a temporary directory below `parent`, and leaves nothing behind.
Result<> run_trial_container(const Config& config, const std::string& parent, bool with_seccomp);

}  // namespace coracle::cli
