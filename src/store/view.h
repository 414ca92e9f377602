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
#include "store/key_digests.h"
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

// Hears that the pages or the index of the database are damaged. It is called from inside a read.
class DamageListener {
 public:
  virtual void on_database_damaged(const Error& finding) = 0;

 protected:
  ~DamageListener() = default;
};

class View {
 public:
  // With a guard, a read never omits a key. If the database is damaged, the listener is called and
  // the read fails with kUnavailable.
  struct Guard {
    KeyDigests* digests;
    DamageListener* listener;
  };

  // Without a vault rows are shown as they are stored, and objects of Secrets cannot be made.
  View(const Memtable& memtable, const Reader& reader, const Vault* vault, Guard guard = {})
      : memtable_(memtable),
        reader_(reader),
        vault_(vault),
        guard_(guard) {}

  // Nothing: no such object. kCorrupt: its checksum or form is wrong.
  Result<std::optional<Stored>> find(std::string_view key) const;
  enum class Packed : uint8_t { kUnpack, kKeep };  // kKeep: the caller unpacks what it needs
  // The memory of `spare`, the rows of an earlier chunk, is used again.
  Result<Chunk> chunk(const std::string& after,
                      const std::string& end,
                      Packed packed = Packed::kUnpack,
                      std::vector<ViewRow> spare = {}) const;
  Result<uint64_t> count(const std::string& after, const std::string& end) const;

  Guard guard() const { return guard_; }

  // Reads take a key from the index, so they do not notice if its copy in the table is damaged.
  Result<> check_table_keys(const Chunk& chunk) const;

 private:
  Result<std::optional<Stored>> find_row(std::string_view key) const;
  Result<Chunk> read_chunk(const std::string& after,
                           const std::string& end,
                           Packed packed,
                           std::vector<ViewRow> spare) const;
  Result<> confirm(const Chunk& chunk, const std::string& after, const std::string& end) const;
  Result<> check_index_entry(std::string_view key) const;
  Error reported(Error error) const;

  const Memtable& memtable_;
  const Reader& reader_;
  const Vault* vault_;
  Guard guard_;
};

}  // namespace coracle::store
