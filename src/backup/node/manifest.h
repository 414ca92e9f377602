// SPDX-License-Identifier: GPL-2.0-or-later
// What is known of a claim's files: each entry with its chunks, in the order of a depth-first walk.
// Each pass over the claim adds a layer with what it found changed, so an unchanged claim costs no
// writes. The bottom layer may be the saved manifest of the last backup. All calls may block.
#pragma once

#include <list>

#include "backup/repository/tree.h"
#include "pki/stream_cipher.h"

namespace coracle::backup {

// Its name is the path below the root, which is "".
struct ManifestEntry : TreeNode {
  Wall changed;
  bool is_stable = false;   // Any later write gives it another `changed`.
  bool has_chunks = false;  // Otherwise its content was not read.
  bool is_removed = false;
  uint32_t chunks = 0;
};

struct Chunk {
  enum Flag : uint32_t {
    kHasId = 1,
    kHeld = 2,        // The repository has it.
    kCopied = 4,      // `place` is in the spool's copies,
    kCloned = 8,      // or in its clones.
    kUnverified = 16  // It was cloned unread, so the other members describe its predecessor.
  };

  Id id = {};
  pki::Poly1305::Tag fingerprint =
      {};  // It is several times as fast as the ID, and has a secret key.
  uint64_t offset = 0;
  uint64_t place = 0;
  uint32_t size = 0;
  uint32_t flags = 0;

  bool has(uint32_t any) const { return (flags & any) != 0; }
};

class Manifest {
 public:
  // Reads the layers that existed at its creation as one list.
  class Cursor {
   public:
    explicit Cursor(Manifest& manifest);

    Result<const ManifestEntry*> next();  // null at the end
    // The chunks of that entry.
    Result<bool> next_chunk(Chunk& chunk);
    struct ChunkPlace {
      node::ScratchFile* layer = nullptr;
      uint64_t offset = 0;

      Result<> update(const Chunk& chunk) const {
        return layer->write_at(offset, node::bytes_of(chunk));
      }
    };
    ChunkPlace place_of_last_chunk() const;

   private:
    struct Layer {
      node::ScratchFile& file;
      node::ScratchReader reader{file};
      ManifestEntry entry = {};
      bool has_entry = false;
      uint64_t entry_end = 0;
    };
    static Result<> advance(Layer& layer);

    std::list<Layer> layers_;  // the newest first
    Layer* current_ = nullptr;
  };

  explicit Manifest(node::ScratchSpace scratch) : scratch_(std::move(scratch)) {}

  // The saved manifest becomes the bottom layer if its label is this one. The result is its
  // trailer, or empty.
  std::string load(const std::string& path, std::string_view label);
  Result<> save(const std::string& path, std::string_view label, std::string_view trailer);
  void clear() { layers_.clear(); }
  bool empty() const { return layers_.empty(); }

  // To the newest layer. An entry is followed by exactly its number of chunks.
  void begin_layer();
  Result<> append(const ManifestEntry& entry);
  Result<> append(const Chunk& chunk) { return layers_.front().append(node::bytes_of(chunk)); }

 private:
  const node::ScratchSpace scratch_;
  std::list<node::ScratchFile> layers_;  // the newest first
};

// Whether a depth-first walk with sorted names reaches `a` before `b`.
bool precedes_in_walk(std::string_view a, std::string_view b);

}  // namespace coracle::backup
