// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/shrinker.h"

#include <algorithm>

namespace coracle::store {
namespace {

// Less than this, or than an eighth of the data, is soon used again: moving it would only wear the
// flash.
constexpr uint64_t kSlackBytes = 1024 * 1024;
constexpr uint64_t kStepPages = 1024;

// Moved pages pass through the WAL, which may have little room to grow.
Result<> shrink_what_fits(Writer& writer) {
  for (uint64_t pages = kStepPages;; pages /= 4) {
    Result<> shrunk = writer.shrink(pages);
    if (shrunk || !is_full(shrunk.error()) || pages == 1) return shrunk;
    writer.roll_back();
    TRY(writer.checkpoint());
  }
}

}  // namespace

bool Shrinker::wanted(const Writer& writer, bool disk_full) const {
  const uint64_t slack = disk_full ? 0 : std::max(kSlackBytes, writer.bytes_used() / 8);
  return writer.can_shrink() && (unfinished_ || writer.bytes_free() > slack);
}

Result<> Shrinker::step(Writer& writer, bool disk_full) {
  if (!wanted(writer, disk_full)) return {};
  unfinished_ = true;
  TRY(shrink_what_fits(writer));
  const bool truncated = TRY(writer.checkpoint());
  writer.release_memory();
  unfinished_ = !truncated || writer.bytes_free() > 0;
  return {};
}

}  // namespace coracle::store
