// SPDX-License-Identifier: GPL-2.0-or-later
// Turns a manifest into restic's tree blobs, in bounded memory however wide or deep the claim is.
// All calls block.
#pragma once

#include "backup/node/claim_files.h"
#include "backup/node/claim_pass.h"
#include "backup/repository/compression.h"

namespace coracle::backup {

// Blobs one after another, each this and then its zstd frames.
struct StoredBlob {
  Id id;
  BlobType type = BlobType::kTree;
  uint64_t plain_bytes = 0;
  uint64_t bytes = 0;
};

// Every chunk has its ID. It appends the trees to `blobs`, and the zeros that stand for holes. The
// result is a tree with one entry: the claim's directory, under the claim's name.
Result<Id> build_trees(ClaimFiles& claim, Zstd& zstd, PassClock& clock, node::ScratchFile& blobs);

}  // namespace coracle::backup
