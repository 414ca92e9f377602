// SPDX-License-Identifier: GPL-2.0-or-later
// Which pack holds which blob. The index of a large repository moves to temporary files, so its
// memory is bounded. It is built from the repository's files each time, and trusts no copy.
#pragma once

#include "archive/scratch_table.h"
#include "backup/repository/repository.h"

namespace coracle::backup {

// One blob in a pack, as the pack's header and the index files list it.
struct PackedBlob {
  Id id;
  BlobType type = BlobType::kData;
  uint32_t offset = 0;
  uint32_t bytes = 0;        // encrypted
  uint32_t plain_bytes = 0;  // 0: it is not compressed
};

struct BlobLocation {
  uint32_t pack : 30;  // its number in the Index
  uint32_t is_used : 1;
  uint32_t was_used : 1;  // by a snapshot that has just been removed
  uint32_t offset;
  uint32_t bytes;
  uint32_t plain_bytes;

  uint64_t content_bytes() const {
    return plain_bytes > 0 ? plain_bytes : bytes - kCipherOverheadBytes;
  }
};

struct PackInfo {
  Id id;
  uint32_t index_file = 0;  // the first that lists it
  uint32_t blobs = 0;
  uint32_t blob_bytes = 0;    // in all; the header follows them
  uint32_t header_bytes = 0;  // encrypted, and with its length
  uint32_t used_bytes = 0;
  bool has_trees = false;
  bool is_damaged = false;
  bool was_used = false;
  bool is_obsolete = false;  // Pruning removes it.

  uint64_t bytes() const { return uint64_t{blob_bytes} + header_bytes; }
};

struct IndexFile {
  Id id;
  uint32_t blobs = 0;
  bool is_old = false;          // see kUnusedDataAge
  bool has_duplicates = false;  // An earlier file lists one of its packs too.
};

inline constexpr std::string_view kIndexRemedy =
    "run `restic repair index` (before restic 0.16: `rebuild-index`)";

class Index {
 public:
  explicit Index(Repository& repository);

  // A damaged file is left out, so that backups go on. damage() names it.
  Result<> load();
  const std::string& damage() const { return damage_; }
  // The files that are marked as damaged, and those that load() could not read.
  const std::vector<Id>& damaged_files() const { return damaged_files_; }

  Result<std::optional<BlobLocation>> find(BlobType type, const Id& id) const;
  Result<std::optional<BlobLocation>> find_intact(BlobType type, const Id& id) const;
  Result<bool> has_intact(BlobType type, const Id& id) const;
  Result<> update(BlobType type, const Id& id, const BlobLocation& location);
  uint64_t blob_count() const { return table_.size() - pack_count(); }

  uint32_t pack_count() const { return static_cast<uint32_t>(packs_.size() / sizeof(PackInfo)); }
  Result<PackInfo> pack(uint32_t number) const;
  Result<std::optional<uint32_t>> find_pack(const Id& id) const;
  Result<> update_pack(uint32_t number, const PackInfo& pack);
  Result<size_t> count_damaged_packs() const;
  Result<> mark_damaged(uint32_t number);  // also in the repository

  // Marking skips a tree that is marked. So once it has failed, a blob without a mark may be used.
  bool has_partial_marks() const { return has_partial_marks_; }
  void set_partial_marks(bool are_partial) { has_partial_marks_ = are_partial; }

  // The pack belongs to the next file that is given to add_file(). Its blobs replace earlier
  // copies.
  Result<> add_pack(const Id& id, std::span<const PackedBlob> blobs);
  void add_file(const IndexFile& file) { files_.push_back(file); }
  const std::vector<IndexFile>& files() const { return files_; }

  // `take` gets the ID and the blobs of each pack in that file, and returns a Result<>.
  template <class Take>
  Result<> read_file(const Id& file, Take take) {
    return repository_.read_json(kIndexFolder, file, [&](JsonReader& json) {
      return json.read_object([&](std::string_view key) {
        if (key != "packs") return json.skip_value();
        return json.read_array([&]() -> Result<> {
          std::vector<PackedBlob> blobs;
          const Id id = TRY(read_pack(json, blobs));
          return take(id, std::span<const PackedBlob>(blobs));
        });
      });
    });
  }

 private:
  static Result<Id> read_pack(JsonReader& json, std::vector<PackedBlob>& blobs);

  Repository& repository_;
  node::ScratchTable<BlobLocation> table_;  // also the numbers of the packs
  node::ScratchFile packs_;
  std::vector<IndexFile> files_;
  std::vector<Id> damaged_files_;
  std::string damage_;
  bool has_partial_marks_ = false;
};

node::ScratchKey blob_key(BlobType type, const Id& id);
std::string pack_header(std::span<const PackedBlob> blobs);  // before its encryption

// An index file that is being written.
class IndexFileWriter {
 public:
  explicit IndexFileWriter(Repository& repository) : repository_(repository) {}

  Result<> add_pack(const Id& id, std::span<const PackedBlob> blobs);
  uint32_t blobs() const { return blobs_; }
  Result<IndexFile> write();  // It needs a pack, and begins the next file.

 private:
  Repository& repository_;
  std::optional<JsonFileText> text_;
  uint32_t blobs_ = 0;
};

}  // namespace coracle::backup
