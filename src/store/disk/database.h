// SPDX-License-Identifier: GPL-2.0-or-later
// The state in SQLite: what the log says up to an applied point. Two connections to one file: the
// Writer belongs to the state job queue, the Reader to the loop. Each row carries a checksum that
// is checked at every read; SQLite itself does not notice rot.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/owned.h"
#include "base/result.h"
#include "store/applied.h"

struct sqlite3;
struct sqlite3_stmt;
extern "C" int sqlite3_close_v2(sqlite3*);
extern "C" int sqlite3_finalize(sqlite3_stmt*);

namespace coracle::store {

using SqliteDatabase = Owned<sqlite3, sqlite3_close_v2>;
using SqliteStatement = Owned<sqlite3_stmt, sqlite3_finalize>;

enum RowFlag : uint32_t { kHasOwners = 1 };  // bits on disk, never reused

struct RowFields {
  std::string_view key;
  std::string_view value;
  uint64_t create_rev = 0;
  uint64_t mod_rev = 0;
  uint64_t revisions = 0;  // writes since the object was created
  uint32_t flags = 0;
  bool intact = true;  // the checksum is right
  int64_t id = 0;      // the row's number in the table; set by Reader::scan_table() only
};

// The reason of errors that concern the pages or the index of the database, and not just one row.
inline constexpr std::string_view kDatabaseDamaged = "DatabaseDamaged";
Error database_damaged(std::string_view finding);  // kCorrupt, with that reason

// The key is valid during the call.
class KeySink {
 public:
  virtual void on_key(std::string_view key, int64_t id) = 0;

 protected:
  ~KeySink() = default;
};

// Views in RowFields are valid during the call. False: enough.
class RowSink {
 public:
  virtual bool on_row(const RowFields& row) = 0;

 protected:
  ~RowSink() = default;
};

class Writer {
 public:
  enum class Purpose : uint8_t {
    kState,  // WAL; commits are durable with the next checkpoint
    kFill,   // a new file that is worth nothing until sync() and close()
  };
  // Creates the file and its tables if absent.
  static Result<std::unique_ptr<Writer>> open(const std::string& path,
                                              const char* vfs,
                                              Purpose purpose = Purpose::kState);

  Result<std::optional<Applied>> applied();    // nothing: a new database
  Result<std::optional<Identity>> identity();  // likewise
  Result<> set_identity(const Identity& identity);

  // Between begin and commit.
  Result<> begin();
  Result<> put(const RowFields& row);
  // Writes the row unless its key has one with at least this mod_rev; false then. A row that is not
  // intact is written with a wrong checksum, so that it stays unreadable.
  Result<bool> merge(const RowFields& row);
  Result<bool> remove(std::string_view key);  // false: there was no such row
  Result<> commit(const Applied& applied);
  void roll_back();

  // The next commits are durable when they return, and so is everything before them.
  Result<> sync_commits(bool sync);
  // True: everything committed is in the database file and synced.
  Result<bool> checkpoint();
  uint64_t wal_pages() const { return wal_pages_; }
  uint64_t bytes_used() const { return bytes_used_; }  // after the last commit, without free pages
  uint64_t bytes_free() const { return bytes_free_; }  // in the file, unused
  Result<> measure();
  // kCorrupt if a page or the index of keys is damaged, which hides rows from lists and lookups.
  // It reads the whole file, so a large one is left to KeyDigests and the background check.
  Result<> check_structure();
  // Whether shrink() works: not in a file that a release without it has created.
  bool can_shrink() const { return can_shrink_; }
  // Moves up to `pages` unused pages to the end of the file; the next checkpoint cuts them off.
  Result<> shrink(uint64_t pages);
  // Writes a compact copy that can shrink. It is not synced.
  Result<> copy_to(const std::string& path);
  // Deleted data is overwritten with zeros, which takes as much room in the WAL.
  Result<> overwrite_deleted(bool overwrite);
  void release_memory();

 private:
  Writer() = default;
  Result<> prepare();
  Result<> set_meta(uint64_t key, std::string_view value);
  SqliteDatabase database_;
  SqliteStatement merge_;  // compiled at its first use
  SqliteStatement begin_, commit_, put_, remove_, set_meta_, get_meta_, page_count_, free_count_;
  uint64_t wal_pages_ = 0;
  uint64_t bytes_used_ = 0;
  uint64_t bytes_free_ = 0;
  bool can_shrink_ = false;
};

class Reader {
 public:
  static Result<std::unique_ptr<Reader>> open(const std::string& path, const char* vfs);

  Result<> reopen(const std::string& path);  // another file

  // False: no such row.
  Result<bool> get(std::string_view key, RowSink& sink) const;
  // In key order, after `after` (exclusive) and before `end`.
  Result<> scan(std::string_view after, std::string_view end, RowSink& sink) const;
  Result<std::string> keys_witness() const;  // of Applied; empty if there is none
  Result<uint64_t> count(std::string_view after, std::string_view end) const;
  Result<bool> contains(std::string_view key) const;
  Result<> scan_index(std::string_view after, std::string_view end, KeySink& sink) const;

  // These four do not rely on the index, and serve to check or replace it.
  Result<> scan_table(RowSink& sink) const;
  Result<> scan_table_keys(KeySink& sink) const;
  // With `key`, the checksum is tested as if the row had that key. False: no such row.
  Result<bool> get_by_id(int64_t id, std::optional<std::string_view> key, RowSink& sink) const;
  // Whether the index entry of `key` leads to a row with another key.
  Result<bool> is_misindexed(std::string_view key) const;

  void release_memory() const;  // The next reads come from the file.
  // Between the two, all reads see one state.
  Result<> begin() const;
  void end() const;

 private:
  Reader() = default;
  Result<> prepare();
  void close();
  const char* vfs_ = nullptr;
  SqliteDatabase database_;
  SqliteStatement begin_, end_, get_, scan_, count_, contains_, index_;
};

// The error of a write for which there was no room: it may be tried again later.
bool is_full(const Error& error);

}  // namespace coracle::store
