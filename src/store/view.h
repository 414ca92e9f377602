// SPDX-License-Identifier: GPL-2.0-or-later
// Applied state: SQLite with the memtable laid over it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "store/disk/database.h"
#include "store/disk/vault.h"
#include "store/memtable.h"

namespace coracle::store {

inline constexpr size_t kChunkRowsMax = 128;

// Everything that starts with `prefix`: keys > prefix and < end.
std::string prefix_end(const std::string& prefix);

// A bounded piece of a list, in key order. A row is an object (from the memtable) or text (from
// SQLite).
struct ViewRow {
  std::string key;
  api::ObjectRef object;
  std::string text;
  uint64_t version = 0;
  bool intact = true;
  uint64_t create_rev = 0;
  uint64_t revisions = 0;
  uint32_t flags = 0;
};
struct Chunk {
  std::vector<ViewRow> rows;
  std::string reached;  // all keys up to here are in
  bool last = false;    // nothing follows
};

class View {
 public:
  // Without a vault rows are shown as they are stored, and objects of Secrets cannot be made.
  View(const Memtable& memtable, const Reader& reader, const Vault* vault)
      : memtable_(memtable),
        reader_(reader),
        vault_(vault) {}

  // Nothing: no such object. kCorrupt: its checksum or form is wrong.
  Result<std::optional<Stored>> find(std::string_view key) const;
  enum class Packed : uint8_t { kUnpack, kKeep };  // kKeep: the caller unpacks what it needs
  // The memory of `spare`, the rows of an earlier chunk, is used again.
  Result<Chunk> chunk(const std::string& after,
                      const std::string& end,
                      Packed packed = Packed::kUnpack,
                      std::vector<ViewRow> spare = {}) const;
  Result<uint64_t> count(const std::string& after, const std::string& end) const;

 private:
  const Memtable& memtable_;
  const Reader& reader_;
  const Vault* vault_;
};

}  // namespace coracle::store
