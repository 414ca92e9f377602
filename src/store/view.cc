// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/view.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/limits.h"
#include "base/log.h"
#include "store/disk/pack.h"

namespace coracle::store {
namespace {

struct OneRow : RowSink {
  bool on_row(const RowFields& row) override {
    intact = row.intact;
    create_rev = row.create_rev;
    mod_rev = row.mod_rev;
    revisions = row.revisions;
    if (intact) text = row.value;
    return false;
  }
  std::string text;
  uint64_t create_rev = 0;
  uint64_t mod_rev = 0;
  uint64_t revisions = 0;
  bool intact = false;
};

struct SomeRows : RowSink {
  bool on_row(const RowFields& row) override {
    ViewRow& added = rows.emplace_back();
    if (!spare.empty()) {
      added.key.swap(spare.back().key);
      if (spare.back().text.capacity() <= 2 * row.value.size()) added.text.swap(spare.back().text);
      spare.pop_back();
    }
    added.key = row.key;
    added.text = row.value;
    added.version = row.mod_rev;
    added.intact = row.intact;
    added.create_rev = row.create_rev;
    added.revisions = row.revisions;
    added.flags = row.flags;
    bytes += row.key.size() + row.value.size();
    full = bytes >= limits::kListChunkBytes || rows.size() >= kChunkRowsMax;
    return !full;
  }
  std::vector<ViewRow> spare;
  std::vector<ViewRow> rows;
  size_t bytes = 0;
  bool full = false;
};

Error corrupt(std::string_view key) {
  return fail(Code::kCorrupt,
              join({"stored object ", key, " is damaged: its checksum does not match"}));
}

}  // namespace

std::string prefix_end(const std::string& prefix) {
  std::string end = prefix;
  ASSERT(!end.empty());
  end.back() = static_cast<char>(end.back() + 1);
  return end;
}

// kCorrupt would say that one row is damaged, which a write may replace.
Error View::reported(Error error) const {
  if (guard_.listener == nullptr || !has_reason(error, kDatabaseDamaged)) return error;
  guard_.listener->on_database_damaged(error);
  return fail(Code::kUnavailable, std::move(error.message));
}

// A checksum also fails if the row is intact and the index leads to another one.
Result<> View::check_index_entry(std::string_view key) const {
  if (guard_.digests == nullptr || !TRY(reader_.is_misindexed(key))) return {};
  return database_damaged(join({"its index and its table disagree about ", key}));
}

Result<> View::check_table_keys(const Chunk& chunk) const {
  for (const ViewRow& row : chunk.rows) {
    if (Result<> checked = check_index_entry(row.key); !checked)
      return reported(std::move(checked).error());
  }
  return {};
}

Result<std::optional<Stored>> View::find(std::string_view key) const {
  Result<std::optional<Stored>> found = find_row(key);
  if (!found) return reported(std::move(found).error());
  return found;
}

Result<std::optional<Stored>> View::find_row(std::string_view key) const {
  if (const MemoryRow* row = memtable_.find(key)) {
    if (!row->stored.object) return std::optional<Stored>();
    return std::optional<Stored>(row->stored);
  }
  OneRow row;
  if (!TRY(reader_.get(key, row))) {
    if (guard_.digests != nullptr) TRY(guard_.digests->confirm_absent(key));
    return std::optional<Stored>();
  }
  if (!row.intact) TRY(check_index_entry(key));
  const api::StoredName name = api::parse_storage_key(key);
  if (!row.intact || name.kind == nullptr) return corrupt(key);
  if (vault_ != nullptr) TRY(vault_->open(key, row.text));
  auto object = api::make_object(*name.kind, std::move(row.text), row.mod_rev);
  if (!object) return corrupt(key);
  return std::optional<Stored>(Stored{std::move(*object), row.create_rev, row.revisions});
}

Result<Chunk> View::chunk(const std::string& after,
                          const std::string& end,
                          Packed packed,
                          std::vector<ViewRow> spare) const {
  Result<Chunk> chunk = read_chunk(after, end, packed, std::move(spare));
  Result<> confirmed = chunk ? confirm(*chunk, after, end) : chunk.error();
  if (!confirmed) return reported(std::move(confirmed).error());
  return chunk;
}

Result<> View::confirm(const Chunk& chunk, const std::string& after, const std::string& end) const {
  if (guard_.digests == nullptr) return {};
  KeyDigest found;
  for (const ViewRow& row : chunk.rows) {
    found.add(row.key);
    if (!row.intact) TRY(check_index_entry(row.key));
  }
  return guard_.digests->confirm(after, chunk.last ? end : chunk.reached + '\0', found);
}

// Rows of SQLite up to some key, then the memtable's rows over them, up to the same key or, if they
// are many, less far.
Result<Chunk> View::read_chunk(const std::string& after,
                               const std::string& end,
                               Packed packed,
                               std::vector<ViewRow> spare) const {
  SomeRows stored;
  stored.rows.reserve(spare.size());
  stored.spare = std::move(spare);
  TRY(reader_.scan(after, end, stored));
  // A list that went on from such a key would never end.
  if (stored.full && stored.rows.back().key <= after)
    return database_damaged("the keys of its index are out of order");
  for (ViewRow& row : stored.rows) {
    if (packed == Packed::kKeep && is_packed(row.text)) continue;
    if (vault_ != nullptr && row.intact && memtable_.find(row.key) == nullptr)
      row.intact = static_cast<bool>(vault_->open(row.key, row.text));
  }
  Chunk chunk;
  chunk.last = !stored.full;
  chunk.reached = stored.full ? stored.rows.back().key : end;
  const std::string bound = stored.full ? chunk.reached + '\0' : end;
  chunk.rows.reserve(stored.rows.size());
  size_t next = 0;
  size_t copied = 0;  // bytes
  bool full = false;
  memtable_.for_each(after, bound, [&](const std::string& key, const MemoryRow& row) {
    while (next < stored.rows.size() && stored.rows[next].key < key) {
      chunk.rows.push_back(std::move(stored.rows[next++]));
    }
    if (next < stored.rows.size() && stored.rows[next].key == key) next++;
    if (!row.stored.object) return true;
    const bool as_stored = vault_ == nullptr && !row.stored_text.empty();
    chunk.rows.push_back({key, as_stored ? api::ObjectRef() : row.stored.object,
                          as_stored ? row.stored_text : std::string(), row.mod_rev, true,
                          row.stored.create_rev, row.stored.revisions,
                          row.has_owners ? kHasOwners : 0u});
    copied += chunk.rows.back().text.size();
    full = chunk.rows.size() >= kChunkRowsMax || copied >= limits::kListChunkBytes;
    if (full) chunk.reached = key;
    return !full;
  });
  if (full) {
    chunk.last = false;
    return chunk;
  }
  std::move(stored.rows.begin() + static_cast<ptrdiff_t>(next), stored.rows.end(),
            std::back_inserter(chunk.rows));
  return chunk;
}

Result<uint64_t> View::count(const std::string& after, const std::string& end) const {
  TRY(reader_.begin());
  Result<uint64_t> count = reader_.count(after, end);
  memtable_.for_each(after, end, [&](const std::string& key, const MemoryRow& row) {
    if (!count) return false;
    const Result<bool> below = reader_.contains(key);
    if (!below) {
      count = fail(below.error().code, below.error().message);
    } else {
      count = *count + (row.stored.object ? 1u : 0u) - (*below ? 1u : 0u);
    }
    return count.has_value();
  });
  reader_.end();
  return count;
}

}  // namespace coracle::store
