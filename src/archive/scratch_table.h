// SPDX-License-Identifier: GPL-2.0-or-later
// A hash table of any size in bounded memory: open addressing in a ScratchFile. Keys are parts of
// cryptographic digests, so they need no further hashing. All calls may block.
#pragma once

#include <array>
#include <optional>
#include <type_traits>

#include "archive/scratch_file.h"

namespace coracle::node {

using ScratchKey = std::array<char, 12>;  // All zeros mark a free slot.

// The table for values of any one size. ScratchTable gives them a type.
class ScratchSlots {
 public:
  ScratchSlots(ScratchSpace space, size_t memory_bytes_max, size_t value_bytes);

  Result<bool> find(const ScratchKey& key, char* value) const;
  Result<> put(const ScratchKey& key, const char* value);
  uint64_t size() const { return size_; }

 private:
  struct Slot {
    uint64_t offset = 0;
    bool is_used = false;
  };

  Result<Slot> probe(const ScratchFile& file, const char* key, char* value) const;
  Result<> enlarge();

  const ScratchSpace space_;
  const size_t memory_bytes_max_;
  const size_t slot_bytes_;
  ScratchFile file_;
  uint64_t size_ = 0;
};

template <class Value>
class ScratchTable {
  static_assert(std::is_trivially_copyable_v<Value>);

 public:
  ScratchTable(ScratchSpace space, size_t memory_bytes_max)
      : slots_(std::move(space), memory_bytes_max, sizeof(Value)) {}

  Result<std::optional<Value>> find(const ScratchKey& key) const {
    Value value{};
    const bool is_found = TRY(slots_.find(key, reinterpret_cast<char*>(&value)));
    return is_found ? std::optional<Value>(value) : std::nullopt;
  }
  Result<> put(const ScratchKey& key, const Value& value) {
    return slots_.put(key, reinterpret_cast<const char*>(&value));
  }
  uint64_t size() const { return slots_.size(); }

 private:
  ScratchSlots slots_;
};

}  // namespace coracle::node
