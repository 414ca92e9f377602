// SPDX-License-Identifier: GPL-2.0-or-later
// Steps that need a program of the node. The shim waits for it, at most half a minute each time.
#pragma once

#include "port/linux/shim/text.h"

namespace coracle::shim {

// On failure, `message` gets what the program printed.
bool mount_nfs(const char* source, const char* target, const char* options, Writer& message);
bool load_app_armor_profile(const char* file, Writer& message);

}  // namespace coracle::shim
