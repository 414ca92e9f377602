// SPDX-License-Identifier: GPL-2.0-or-later
// A claim as it was at the instant, as a tar archive. A file that is not in the spool is read where
// it is, and the export fails if it has changed since. All calls block.
#pragma once

#include "backup/api/tar_stream.h"
#include "backup/node/claim_files.h"

namespace coracle::backup {

class ClaimExport final : public TarStream {
 public:
  explicit ClaimExport(ClaimFiles& claim)
      : TarStream(claim.scratch()),
        claim_(claim),
        cursor_(claim.manifest()) {}

 private:
  Result<bool> next_entry(TreeNode& entry) override;
  Result<std::string_view> content_at(uint64_t offset) override;
  Result<> check_unchanged();

  ClaimFiles& claim_;
  Manifest::Cursor cursor_;
  const ManifestEntry* entry_ = nullptr;
  bool was_read_in_place_ = false;
  std::string bytes_;
  uint64_t bytes_offset_ = 0;
};

}  // namespace coracle::backup
