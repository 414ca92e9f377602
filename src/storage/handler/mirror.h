// SPDX-License-Identifier: GPL-2.0-or-later
// One pass of a move: makes a directory equal to the claim on the source, whatever it holds before.
// What the source sends is untrusted. It blocks, and syncs nothing.
#pragma once

#include "archive/space_guard.h"
#include "storage/handler/sync_wire.h"
#include "storage/handler/verified_files.h"

namespace coracle::nodeapi {

enum class MirrorPass : uint8_t {
  kLive,    // Pods may write.
  kFinal,   // They have stopped.
  kVerify,  // It follows kFinal, and fails at the first difference.
};

struct MirrorTarget {
  port::Tree& tree;
  VerifiedFiles& verified;
  node::SpaceGuard& space;
};

Result<> mirror_claim(SyncPeer& source, const MirrorTarget& target, MirrorPass pass);

}  // namespace coracle::nodeapi
