// SPDX-License-Identifier: GPL-2.0-or-later
// Reads blobs from their packs, and returns only what it has authenticated. It asks for more than
// one blob at a time as long as the blobs that are wanted follow each other.
#pragma once

#include <list>

#include "backup/repository/index.h"
#include "backup/repository/tree.h"

namespace coracle::backup {

class BlobReader {
 public:
  BlobReader(Repository& repository, Index& index) : repository_(repository), index_(index) {}

  // What these return is valid until the next call of the same kind, so that files can be read
  // while their tree is.
  struct Ciphertext {
    const node::ScratchFile* file = nullptr;
    port::Extent range;
    BlobLocation location = {};
  };
  Result<Ciphertext> read_encrypted(BlobType type, const Id& id);
  Result<std::string_view> read_data(const Id& id);
  Result<TreeReader*> open_tree(const Id& id);

  // The pack in which the last error of the kind kCorrupt was found.
  std::optional<uint32_t> damaged_pack() const { return damaged_pack_; }

 private:
  struct Window {
    uint32_t pack = 0;
    uint64_t offset = 0;
    node::ScratchFile bytes;
    uint64_t read_until = 0;  // in the pack
  };
  struct OpenTree;
  struct OpenTreeDeleter {
    void operator()(OpenTree* tree) const;
  };

  Result<Window*> window_with(BlobType type, const BlobLocation& location, const PackInfo& pack);
  Result<> fetch(Window& window, const BlobLocation& location, const PackInfo& pack);
  Result<> fetch_trees(Window& window, const PackInfo& pack);
  Result<std::string_view> decode(const Ciphertext& cipher, const Id& id);
  Error damaged(uint32_t pack, const Error& cause);

  Repository& repository_;
  Index& index_;
  std::array<std::list<Window>, 2> windows_;  // by BlobType; the last used comes first
  uint64_t read_ahead_ = 0;
  std::string decrypted_;
  Zstd zstd_;
  std::unique_ptr<OpenTree, OpenTreeDeleter> tree_;
  std::optional<uint32_t> damaged_pack_;
};

// Visits the entries below the tree `root`. `visit` gets each TreeNode and the raw IDs of its
// content. It returns a Result<bool>: for a directory, whether its entries are to be visited too.
template <class Visit>
Result<> walk_entries(BlobReader& reader,
                      const node::ScratchSpace& scratch,
                      const Id& root,
                      Visit visit) {
  constexpr size_t kQueueMemoryBytes = 256 * 1024;
  node::ScratchFile queue(scratch, kQueueMemoryBytes);
  TRY(queue.append(root.raw()));
  TreeNode entry;
  for (uint64_t at = 0; at < queue.size(); at += sizeof(Id)) {
    const Id id = TRY(queue.read_value<Id>(at));
    TreeReader& tree = *TRY(reader.open_tree(id));
    while (TRY(tree.next(entry))) {
      if (TRY(visit(entry, tree.content())) && entry.subtree)
        TRY(queue.append(entry.subtree.raw()));
    }
  }
  return {};
}

}  // namespace coracle::backup
