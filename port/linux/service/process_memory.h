// SPDX-License-Identifier: GPL-2.0-or-later
// The memory of this process that the kernel cannot reclaim.
#pragma once

#include <cstdint>

namespace coracle::port_linux {

uint64_t anonymous_bytes();  // that are resident; 0 if unknown
void trim_heap();            // Returns the heap's free pages to the kernel.
// Whether anonymous_bytes() is at most `bytes`, after a trim if that is needed.
bool fits_in_memory(uint64_t bytes);

}  // namespace coracle::port_linux
