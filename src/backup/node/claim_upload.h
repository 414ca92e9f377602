// SPDX-License-Identifier: GPL-2.0-or-later
// The node's side of one claim's backup: which blobs the repository may lack, and their bytes.
// Before the instant these are the chunks as the scan found them. Afterwards they are the rest of
// the chunks, and the trees. All calls block.
#pragma once

#include <set>

#include "backup/node/tree_builder.h"

namespace coracle::backup {

// The buffers that all claims of a session share.
struct CaptureBuffers {
  std::string chunk;
  Zstd zstd;
};

class ClaimUpload {
 public:
  // The manifest at `saved_path` is trusted only with this label.
  ClaimUpload(ClaimFiles& claim,
              CaptureBuffers& buffers,
              std::string saved_path,
              std::string label);

  Id load_last_backup();  // its root tree, or zeros
  void forget_last_backup();
  void note_pass(const PassResult& result);
  Result<Id> finish(PassClock& clock);  // after the instant; the root tree

  Result<std::string> offer();  // see Step::kOffer and Step::kFetch
  Result<std::string> fetch(std::string_view wanted);
  void commit();

 private:
  struct Offered {
    Manifest::Cursor::ChunkPlace place;  // Without a layer, the offset is that of a StoredBlob.
    size_t file = 0;
  };
  struct OfferedFile {
    std::string path;
    uint64_t inode = 0;
  };

  Result<> offer_chunks(std::string& ids);
  Result<> offer_stored(std::string& ids);
  Result<> send_chunk(size_t index, bool is_wanted, std::string& out);
  Result<> begin_stored(size_t index, std::string& out);

  ClaimFiles& claim_;
  CaptureBuffers& buffers_;
  const std::string saved_path_;
  const std::string label_;
  Id root_;                   // of the last backup, and after finish() of this one
  bool has_changed_ = false;  // since the last backup
  bool needs_saving_ = false;
  bool is_final_ = false;
  std::optional<Manifest::Cursor> cursor_;
  const ManifestEntry* entry_ = nullptr;
  node::ScratchFile stored_;
  uint64_t stored_offered_ = 0;
  std::vector<Offered> offered_;
  std::vector<OfferedFile> files_;
  std::set<Id> sent_;  // of this offer
  size_t fetched_ = 0;
  port::Extent sending_;  // the rest of a stored blob
};

}  // namespace coracle::backup
