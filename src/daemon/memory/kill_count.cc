// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/memory/kill_count.h"

#include <utility>

#include "base/bytes.h"
#include "control/health.h"
#include "node/host/memory_limit.h"
#include "port/linux/service/mapped_file.h"

namespace coracle::daemon {

KillCount::KillCount(port::Disk& disk, const std::string& run_directory) {
  const Result<std::span<char>> memory =
      port_linux::map_memory_file(run_directory + "/memory-kills", sizeof(Record));
  const std::optional<uint64_t> oom_kills = node::count_oom_kills(disk);
  if (!memory || !oom_kills) return;
  mapped_record = reinterpret_cast<Record*>(memory->data());
  const uint32_t boot = crc32c(control::read_boot_id(disk));
  const bool was_killed = mapped_record->boot == boot && mapped_record->is_running != 0 &&
                          mapped_record->oom_kills != *oom_kills;
  *mapped_record = {*oom_kills, boot, 1, was_killed ? mapped_record->kills + 1 : 0};
}

KillCount::~KillCount() {
  if (mapped_record != nullptr) std::exchange(mapped_record, nullptr)->is_running = 0;
}

void KillCount::note_crash() {
  if (mapped_record != nullptr) mapped_record->is_running = 0;
}

}  // namespace coracle::daemon
