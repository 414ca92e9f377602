// SPDX-License-Identifier: GPL-2.0-or-later
// Writes the POSIX (PAX) tar format, with GNU's sparse format 1.0 and its extended attributes.
#pragma once

#include <string>

#include "archive/tar.h"

namespace coracle::nodeapi {

inline constexpr size_t kTarBlockBytes = 512;

// All that precedes the content of the entry's extents. Its name is relative to the root.
std::string tar_header(const node::TarEntry& entry);

inline size_t tar_padding(uint64_t size) {
  return static_cast<size_t>((kTarBlockBytes - size % kTarBlockBytes) % kTarBlockBytes);
}

}  // namespace coracle::nodeapi
