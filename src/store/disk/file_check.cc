// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/file_check.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/error_reason.h"
#include "store/backup/fence.h"

namespace coracle::store {

Result<> check_segments(const LogOptions& log, const Applied& applied, port::Disk& disk) {
  constexpr size_t kSegmentsOfEveryRelease = 4;
  // A restore or a reset leaves a state without a log, which the next start creates.
  if (applied.last.index >= kVersionJump && applied.point.sequence == 0) return {};
  const auto path = [&](size_t number) { return log.directory + "/" + std::to_string(number); };
  std::vector<uint64_t> sizes;
  for (size_t number = 0; number < std::min(log.segments, kSegmentsOfEveryRelease); ++number) {
    const Result<port::FileStat> stat = disk.stat(path(number));
    if (!stat && stat.error().code != Code::kNotFound) return stat.error();
    sizes.push_back(stat ? stat->size : 0);
  }
  const uint64_t whole = std::min<uint64_t>(log.segment_bytes, std::ranges::max(sizes));
  for (size_t number = 0; number < sizes.size(); ++number) {
    if (sizes[number] >= whole && whole > 0) continue;
    return with_reason(
        fail(Code::kCorrupt, join({"the log is damaged: ", path(number),
                                   " is missing or truncated; acknowledged writes may be lost"})),
        kLogDamaged);
  }
  return {};
}

}  // namespace coracle::store
