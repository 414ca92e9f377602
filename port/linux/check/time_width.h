// SPDX-License-Identifier: GPL-2.0-or-later
// Finds code with a 32-bit time_t, which fails from 2038 on. On 32-bit machines glibc and musl
// give the 64-bit variants of their functions other names, so the imported names tell.
#pragma once

#include <string>
#include <vector>

#include "port/linux/check/kernel_check.h"

namespace coracle::port_linux {

// False also for a file that is not 32-bit ELF, or has no table of dynamic symbols.
bool imports_32_bit_time(const std::string& path);

// Of this program, the libraries that it has loaded, and `other_programs`.
Finding check_time_width(const std::vector<std::string>& other_programs);

}  // namespace coracle::port_linux
