// SPDX-License-Identifier: GPL-2.0-or-later
// A second witness of which keys exist. SQLite's index has no checksums, and a flipped bit in it
// can hide a row from every lookup and list. The store therefore keeps in memory, for each range of
// keys, their number and the sum of their hashes. These are saved with each flush, compared with
// the index when the store opens, and afterwards follow the log. A read may report an absence only
// if the index agrees with them in the ranges that it touches.
//
// Ranges are split as they grow, and merged when their bounds take too much memory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "store/disk/database.h"
#include "store/memtable.h"
#include "store/read_slices.h"

namespace coracle::store {

struct KeyDigest {
  uint64_t count = 0;
  uint64_t sum = 0;

  void add(std::string_view key) { *this += {1, crc32c(key)}; }
  KeyDigest& operator+=(const KeyDigest& other) {
    count += other.count;
    sum += other.sum;
    return *this;
  }
  std::string witness(uint64_t applied) const;  // that these were the keys at that log index
  friend bool operator==(const KeyDigest&, const KeyDigest&) = default;
};

// The digests describe the database with the memtable laid over it. Errors with the reason
// kDatabaseDamaged mean that the index or the table disagrees.
class KeyDigests {
 public:
  static constexpr size_t kBytesMax = 256 * 1024;

  KeyDigests(const Reader& reader, const Memtable& memtable)
      : reader_(reader),
        memtable_(memtable) {}

  // Reads every key from the index. Only if they are not those that the last flush has recorded, it
  // reads the whole table too. The memtable must be empty.
  Result<> load(ReadSlices& slices, uint64_t applied);
  void on_created(std::string_view key) { ranges_[index_of(key)].digest.add(key); }
  void on_deleted(std::string_view key);

  Result<> confirm_absent(std::string_view key);
  // `found` must be the digest of all keys that are greater than `after` and less than `end`.
  Result<> confirm(const std::string& after, const std::string& end, const KeyDigest& found);

  KeyDigest total() const;
  size_t bytes() const { return bytes_; }

 private:
  struct Range {
    std::string after;  // It holds the greater keys, up to and including the next range's `after`.
    KeyDigest digest;
  };
  struct Interval {
    std::string_view first;
    std::string_view end;  // exclusive
  };
  class RangeScan;

  size_t index_of(std::string_view key) const;
  std::string end_of(size_t index) const;  // exclusive
  // Checks one range against the index, and returns the digest of its keys within `wanted`.
  Result<KeyDigest> read_range(size_t index, Interval wanted);
  void append(Range range);
  void merge_if_large();

  const Reader& reader_;
  const Memtable& memtable_;
  std::vector<Range> ranges_{1};
  size_t bytes_ = 0;
  uint64_t keys_per_range_ = 32;  // A range with twice as many is split.
};

}  // namespace coracle::store
