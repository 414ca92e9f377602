// SPDX-License-Identifier: GPL-2.0-or-later
// The objects of one kind as agents see them, in the order of their last visible change. A reader
// keeps only a version, and so skips the states of an object that were replaced before it read
// them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "api/object.h"

namespace coracle::apiserver {

class ViewTable {
 public:
  struct Entry {
    std::string key;
    std::string view;     // in normal form
    uint64_t digest = 0;  // api::object_digest(), as an agent computes it
    bool is_removed = false;
  };
  using Entries = std::map<uint64_t, Entry>;  // by version

  explicit ViewTable(const api::Kind& kind) : kind_(kind) {}

  // `text` is the stored object, or empty if it was deleted. False: agents see no difference.
  bool update(std::string_view key, std::string_view text, uint64_t version);
  void forget_removals(uint64_t through);  // a version
  void mark_compacted(uint64_t version) { compacted_ = std::max(compacted_, version); }

  const Entries& entries() const { return entries_; }
  // A reader before this version may have missed a removal.
  uint64_t compacted() const { return compacted_; }
  uint64_t checksum() const { return checksum_; }  // api::kChecksumAnnotation
  size_t bytes() const { return bytes_; }

 private:
  std::string view_of(std::string_view text) const;
  Entry take(uint64_t version);

  const api::Kind& kind_;
  Entries entries_;
  std::map<std::string_view, uint64_t> versions_;  // by the keys in entries_
  std::set<uint64_t> removals_;
  uint64_t compacted_ = 0;
  uint64_t checksum_ = 0;
  size_t bytes_ = 0;
};

}  // namespace coracle::apiserver
