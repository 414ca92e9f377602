// SPDX-License-Identifier: GPL-2.0-or-later
// Counts how often in a row the kernel has killed the daemon for memory, since the boot.
#pragma once

#include <cstdint>
#include <string>

#include "port/disk.h"

namespace coracle::daemon {

// One lives as long as the daemon runs. A process that ends without destroying it was killed.
class KillCount {
 public:
  KillCount(port::Disk& disk, const std::string& run_directory);
  ~KillCount();
  KillCount(const KillCount&) = delete;
  KillCount& operator=(const KillCount&) = delete;

  static void note_crash();  // async-signal-safe; a crash is no kill
  uint32_t* kills() const { return mapped_record != nullptr ? &mapped_record->kills : nullptr; }

 private:
  struct Record {        // in a mapped file; it is no stored format
    uint64_t oom_kills;  // the kernel's count at the last start
    uint32_t boot;       // a checksum of its ID
    uint32_t is_running;
    uint32_t kills;
  };
  static inline Record* mapped_record = nullptr;
};

}  // namespace coracle::daemon
