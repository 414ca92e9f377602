// SPDX-License-Identifier: GPL-2.0-or-later
// The state of the file system that holds the data directory, for `coracle check` and `coracle
// status`. Not for a process with threads: the disk is tried in a child, which may hang.
#pragma once

#include <string>

#include "port/linux/check/kernel_check.h"

namespace coracle::port_linux {

// `directory` exists: the data directory, or the nearest one above it.
Finding check_writable(const std::string& directory);
Finding check_persistent(const std::string& directory);

// For a command that may be run often. It needs no root, and an absent directory passes.
Finding check_writable_without_writing(const std::string& data_directory);

}  // namespace coracle::port_linux
