// SPDX-License-Identifier: GPL-2.0-or-later
// Adds blobs to a repository. It uploads each full pack, and an index file after every few, so an
// interrupted backup continues where it stopped. An index file follows its packs, and a snapshot
// its index files. So the repository is valid after each single upload.
#pragma once

#include "backup/repository/index.h"

namespace coracle::backup {

class BlobWriter {
 public:
  BlobWriter(Repository& repository, Index& index);

  // In an intact pack, or waiting for one.
  Result<bool> has(BlobType type, const Id& id) const;

  Result<Id> add_plain(BlobType type, std::string_view plain);  // unless it has it
  // `blob` gives the ID, the type and the size before compression. The caller has checked them.
  Result<> add_encoded(const PackedBlob& blob, const node::ScratchFile& encoded);
  Result<> add_encrypted(const PackedBlob& blob,
                         const node::ScratchFile& file,
                         port::Extent cipher);

  Result<> flush();  // Afterwards the repository's index lists all blobs.
  const Result<>& state() const { return state_; }  // After a failed upload it takes no more.
  uint64_t added_bytes() const { return added_bytes_; }
  uint64_t uploaded_bytes() const { return uploaded_bytes_; }

 private:
  static constexpr size_t kIdPrefixes = 1 << 18;

  struct OpenPack {
    node::ScratchFile bytes;
    std::vector<PackedBlob> blobs = {};
    std::vector<bool> has_id_prefix = std::vector<bool>(kIdPrefixes);  // It saves most searches.
  };

  Result<OpenPack*> pack_with_room(BlobType type, uint64_t bytes);
  void note_added(OpenPack& pack, PackedBlob blob, uint64_t offset);
  Result<> upload(OpenPack& pack);
  Result<> upload_pack(OpenPack& pack);
  Result<> write_index();

  Repository& repository_;
  Index& index_;
  std::array<OpenPack, 2> open_;  // by BlobType
  IndexFileWriter unindexed_;
  Id first_unindexed_;
  Mono unindexed_since_;
  uint64_t added_bytes_ = 0;
  uint64_t uploaded_bytes_ = 0;
  Result<> state_;
};

}  // namespace coracle::backup
