// SPDX-License-Identifier: GPL-2.0-or-later
// Writes a small JSON file that changes often and is never synced.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::node {

enum class Writeback : uint8_t { kLater, kNow };

// A text that fits one block is padded with spaces and written in place, so the page cache merges
// its changes into one write to flash. Replacing the file would write each of them, and metadata.
// A process that dies leaves the old text or the new one.
Result<> write_record_file(port::Disk& disk,
                           const std::string& path,
                           std::string text,
                           Writeback writeback);

}  // namespace coracle::node
