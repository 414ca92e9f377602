// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/space_guard.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/error_reason.h"

namespace coracle::node {
namespace {

constexpr uint64_t kStepBytes = 1024 * 1024;
constexpr uint64_t kStepInodes = kStepBytes / 4096;  // a file is charged at least one block

}  // namespace

std::string human_size(uint64_t bytes) {
  if (bytes < 1024) return std::to_string(bytes) + " B";
  const char* unit = "KMGTPE";
  for (; bytes >= 1024 * 1024; bytes /= 1024)
    ++unit;
  return join({std::to_string(bytes / 1024),
               ".",
               std::to_string(bytes % 1024 * 10 / 1024),
               " ",
               {unit, 1},
               "iB"});
}

Result<> SpaceGuard::require(uint64_t bytes) {
  const port::Space space = TRY(disk_.space(directory_));
  const bool lacks_inodes = space.inodes > 0 && space.inodes_free < reserve_.inodes + kStepInodes;
  const uint64_t usable = space.available - std::min(space.available, reserve_.bytes);
  if (!lacks_inodes && (bytes <= usable || space.total == 0)) return {};
  if (reserve_.spare != nullptr &&
      reserve_.spare->free_space(directory_,
                                 bytes <= usable ? 0 : bytes + reserve_.bytes - space.available))
    return require(bytes);
  refused_ = true;
  const std::string shortage =
      lacks_inodes ? join({"only ", std::to_string(space.inodes_free), " inodes are free"})
                   : join({"at least ", human_size(bytes + reserve_.bytes - space.available),
                           " more are needed, ", human_size(space.available), " are free, and ",
                           human_size(reserve_.bytes), " stay reserved for running Pods"});
  return with_reason(fail(Code::kTooLarge, "no space left on the disk: " + shortage), kNoSpaceLeft);
}

Result<> SpaceGuard::charge(uint64_t bytes) {
  if (bytes > allowance_) {
    const uint64_t step = std::max(bytes, kStepBytes);
    TRY(require(step));
    allowance_ = step;
  }
  allowance_ -= bytes;
  return {};
}

}  // namespace coracle::node
