// SPDX-License-Identifier: GPL-2.0-or-later
// A claim's directory with what is known of it. The passes, the offers and the export work on this.
// Only jobs use it, one at a time, and all calls block.
#pragma once

#include "backup/node/spool.h"

namespace coracle::backup {

// Who else is likely to write a volume while this node's Pods are frozen.
enum class Sharing : uint8_t {
  kNobody,   // It is in the data directory, or replicated.
  kHost,     // Programs of this device, since it is a directory that an administrator has named.
  kNetwork,  // Other machines too.
};

struct ClaimPlace {
  std::string path;
  std::string claim;  // its name
  Sharing sharing = Sharing::kNobody;
  bool is_local_disk = false;
};

class ClaimFiles {
 public:
  ClaimFiles(ClaimPlace place,
             std::unique_ptr<port::Tree> tree,
             const node::ScratchSpace& scratch,
             const node::Thresholds& eviction);

  const ClaimPlace& place() const { return place_; }
  const node::ScratchSpace& scratch() const { return scratch_; }
  port::Tree& tree() { return *tree_; }
  Manifest& manifest() { return manifest_; }
  Spool& spool() { return spool_; }

  // The key stays the same for as long as a manifest is kept.
  const std::string& fingerprint_key() const { return fingerprint_key_; }
  void set_fingerprint_key(std::string key) { fingerprint_key_ = std::move(key); }
  pki::Poly1305::Tag fingerprint(std::string_view bytes) const;

  // Zeros stand for what lies behind the end of a file that has shrunk.
  static Result<> read_range(port::File& file, port::Extent range, std::string& bytes);
  // From the spool, or else from the file. False: the file no longer has these bytes.
  Result<bool> read_chunk(const std::string& path,
                          uint64_t inode,
                          const Chunk& chunk,
                          std::string& bytes);
  // Null if that path no longer names this inode. The last file stays open.
  Result<port::File*> open_file(const std::string& path, uint64_t inode);
  // The files of a directory that was renamed and is being removed have only seemed to vanish.
  Result<> check_still_in_place();

  Error changed_too_early(std::string_view path) const;

 private:
  const ClaimPlace place_;
  const std::unique_ptr<port::Tree> tree_;
  const node::ScratchSpace scratch_;
  Manifest manifest_{scratch_};
  Spool spool_;
  std::string fingerprint_key_;
  std::string open_path_;
  uint64_t open_inode_ = 0;
  std::unique_ptr<port::File> open_file_;
};

}  // namespace coracle::backup
