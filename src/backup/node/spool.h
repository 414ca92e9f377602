// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps chunks as they were at an instant until they have been sent. It shares the blocks of whole
// files where the file system has reflinks, and otherwise copies single chunks while there is room.
// Its files have no names, so a crash leaves nothing behind. All calls block.
#pragma once

#include "backup/node/manifest.h"
#include "image/node/node_images.h"

namespace coracle::backup {

class Spool {
 public:
  // `claim` is empty unless the claim's own file system is a local one that may be used.
  Spool(const node::ScratchSpace& data, const std::string& claim, const node::Thresholds& eviction);

  uint64_t room() const { return room_; }  // for copies, at the start
  bool can_clone() const { return clones_ != nullptr; }

  // The place of the file's first byte; nothing if it cannot be cloned.
  std::optional<uint64_t> clone(port::File& file);
  // It sets the chunk's place and flag, unless there is no room. It overwrites `predecessor`.
  void copy(Chunk& chunk, std::string_view bytes, const Chunk& predecessor);
  Result<> read(const Chunk& chunk, std::string& bytes) const;

 private:
  std::optional<node::ScratchFile> copies_;
  std::optional<node::SpaceGuard> guard_;
  uint64_t room_ = 0;
  bool is_full_ = false;
  std::unique_ptr<port::File> clones_;
  uint64_t clones_end_ = 0;
};

}  // namespace coracle::backup
