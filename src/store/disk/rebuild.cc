// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/rebuild.h"

#include <map>
#include <memory>
#include <utility>

#include "api/kind.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "store/disk/database.h"
#include "store/disk/state_files.h"

namespace coracle::store {

namespace {

constexpr const char* kRepairFile = "/repair";  // the finding
constexpr const char* kKeptFile = "/state.damaged.db";
constexpr size_t kDamagedRowsMax = 4096;

// False if the damage has ended the read. Other errors are passed on.
Result<bool> reached_end(const Result<>& read) {
  if (read || has_reason(read.error(), kDatabaseDamaged)) return read.has_value();
  return read.error();
}

// Copies the rows of a damaged database. Of two rows with one key, the later version counts.
class RowCopier final : RowSink, KeySink {
 public:
  RowCopier(const Reader& from, Writer& to) : from_(from), to_(to) {}

  Result<> copy() {
    const bool has_table = TRY(reached_end(from_.scan_table(*this)));
    const bool has_index = TRY(reached_end(from_.scan_index({}, "\xff", *this)));
    TRY(outcome_);
    if (!has_table && !has_index)
      return fail(Code::kCorrupt, "neither its table nor its index can be read to the end");
    for (const auto& [id, key] : damaged_)
      TRY(keep_as_damaged(key));
    return {};
  }
  uint64_t lost_rows() const { return lost_rows_; }

 private:
  // Writes the row if its checksum is right.
  struct IntactRow final : RowSink {
    explicit IntactRow(Writer& writer) : to(writer) {}
    bool on_row(const RowFields& row) override {
      is_intact = row.intact;
      if (is_intact) written = to.merge(row);
      return false;
    }
    Writer& to;
    bool is_intact = false;
    Result<bool> written = false;
  };

  bool on_row(const RowFields& row) override {
    if (row.intact) {
      if (const Result<bool> written = to_.merge(row); !written) outcome_ = written.error();
    } else if (damaged_.size() < kDamagedRowsMax) {
      damaged_.emplace(row.id, row.key);
    } else {
      outcome_ = fail(Code::kCorrupt, "too many of its rows are damaged");
    }
    return outcome_.has_value();
  }

  void on_key(std::string_view key, int64_t id) override {
    if (outcome_) outcome_ = follow_index_entry(key, id);
  }

  // Either copy of the key may be the damaged one, and the checksum tells which.
  Result<> follow_index_entry(std::string_view key, int64_t id) {
    const bool is_copied = TRY(copy_if_intact(id, key)) || TRY(copy_if_intact(id, std::nullopt));
    if (!is_copied) TRY(keep_as_damaged(key));
    damaged_.erase(id);
    return {};
  }

  Result<bool> copy_if_intact(int64_t id, std::optional<std::string_view> key) {
    IntactRow row(to_);
    if (const Result<bool> found = from_.get_by_id(id, key, row); !found)
      TRY(reached_end(found.error()));
    TRY(row.written);
    return row.is_intact;
  }

  // With mod_rev 0, it replaces no row that was copied.
  Result<> keep_as_damaged(std::string_view key) {
    if (api::parse_storage_key(key).kind == nullptr) return {};
    if (!TRY(to_.merge({.key = key, .value = {}, .intact = false}))) return {};
    LOG(kError, "store: an object cannot be recovered", kv("key", key));
    lost_rows_++;
    return {};
  }

  const Reader& from_;
  Writer& to_;
  Result<> outcome_;
  std::map<int64_t, std::string> damaged_;  // rows of the table that no index entry has led to
  uint64_t lost_rows_ = 0;
};

// Returns the number of rows that are lost.
Result<uint64_t> write_copy(const std::string& path, const std::string& copy, port::Disk& disk) {
  const std::unique_ptr<Writer> old = TRY(Writer::open(path, disk.sqlite_vfs()));
  const std::optional<Identity> identity = TRY(old->identity());
  const std::optional<Applied> applied = TRY(old->applied());
  if (!identity || !applied) return fail(Code::kCorrupt, "its identity is lost");
  const std::unique_ptr<Reader> reader = TRY(Reader::open(path, disk.sqlite_vfs()));
  const auto writer = TRY(Writer::open(copy, disk.sqlite_vfs(), Writer::Purpose::kFill));
  TRY(writer->begin());
  RowCopier copier(*reader, *writer);
  TRY(copier.copy());
  TRY(writer->set_identity(*identity));
  TRY(writer->commit(*applied));
  return copier.lost_rows();
}

}  // namespace

Result<> request_repair(const std::string& directory, std::string_view finding, port::Disk& disk) {
  return disk.replace_file(directory + kRepairFile, finding, 0600);
}

Result<> check_no_repair_requested(const std::string& directory, port::Disk& disk) {
  const Result<std::string> finding = disk.read_file(directory + kRepairFile);
  if (!finding) return {};
  return with_reason(fail(Code::kCorrupt, *finding), kDatabaseDamaged);
}

Result<> rebuild_database(const std::string& directory, port::Disk& disk) {
  const std::string path = TRY(current_state(directory, disk));
  const std::string copy = other_file(path);
  const Result<uint64_t> lost_rows = write_copy(path, copy, disk);
  if (!lost_rows) {
    static_cast<void>(remove_database(disk, copy));
    return lost_rows.error();
  }
  TRY(make_current(disk, copy));
  if (*lost_rows > 0) TRY(disk.rename(path, directory + kKeptFile));
  TRY(remove_database(disk, path));
  TRY(disk.remove(directory + kRepairFile));
  LOG(kWarn, "store: rebuilt the database from its rows", kv("unreadable", *lost_rows));
  return disk.sync_directory(directory);
}

}  // namespace coracle::store
