// SPDX-License-Identifier: GPL-2.0-or-later
// Makes the content of one file equal to that on the source of a move. Only blocks that differ are
// sent, only pages that differ are written, and what was written is read back from the disk.
#pragma once

#include "archive/space_guard.h"
#include "storage/handler/sync_wire.h"

namespace coracle::nodeapi {

enum class FileSynced : uint8_t {
  kVanished,
  kEqualForNow,        // The source may not notice a later write.
  kEqualUntilChanged,  // as long as it has the entry's inode and time of change
};

Result<FileSynced> sync_file(SyncPeer& source,
                             const ClaimEntry& entry,
                             port::File& file,
                             node::SpaceGuard& space);

}  // namespace coracle::nodeapi
