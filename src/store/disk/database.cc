// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/database.h"

#include <string>

#include <sqlite3.h>

#include "base/blocking.h"
#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "store/disk/later_format.h"

namespace coracle::store {
namespace {

constexpr uint64_t kFormat = 2;
constexpr uint64_t kMetaFormat = 1;  // keys of the table meta, never reused
constexpr uint64_t kMetaApplied = 2;
constexpr uint64_t kMetaIdentity = 3;
constexpr uint64_t kMetaKeysWitness = 4;

constexpr const char* kWriterSettings =
    "PRAGMA page_size=4096;"
    "PRAGMA journal_mode=WAL;"
    "PRAGMA synchronous=NORMAL;"
    "PRAGMA mmap_size=0;"
    "PRAGMA cache_size=-512;"
    "PRAGMA wal_autocheckpoint=0;"
    "PRAGMA journal_size_limit=4194304;"
    "PRAGMA temp_store=MEMORY;";
constexpr const char* kShrinkable = "PRAGMA page_size=4096; PRAGMA auto_vacuum=INCREMENTAL;";
constexpr const char* kFillSettings =
    "PRAGMA page_size=4096;"
    "PRAGMA journal_mode=OFF;"
    "PRAGMA synchronous=OFF;"
    "PRAGMA mmap_size=0;"
    "PRAGMA cache_size=-1024;"
    "PRAGMA temp_store=MEMORY;";
constexpr const char* kReaderSettings =
    "PRAGMA mmap_size=0;"
    "PRAGMA cache_size=-512;"
    "PRAGMA temp_store=MEMORY;";
constexpr const char* kTables =
    "BEGIN IMMEDIATE;"
    "CREATE TABLE IF NOT EXISTS object(id INTEGER PRIMARY KEY, key TEXT NOT NULL UNIQUE,"
    " create_rev INT NOT NULL, mod_rev INT NOT NULL, version INT NOT NULL, flags INT NOT NULL,"
    " crc INT NOT NULL, value BLOB NOT NULL);"
    "CREATE TABLE IF NOT EXISTS meta(k INTEGER PRIMARY KEY, v);"
    "INSERT OR IGNORE INTO meta(k, v) VALUES(1, 2);"
    "COMMIT;";

constexpr const char* kNoRoom = "no space left for the database";

Error sqlite_error(sqlite3* database, std::string_view what) {
  const int code = database == nullptr ? SQLITE_NOMEM : sqlite3_extended_errcode(database);
  const char* text = database == nullptr ? "out of memory" : sqlite3_errmsg(database);
  const int primary = code & 0xFF;
  if (primary == SQLITE_FULL || code == SQLITE_IOERR_SHMSIZE)
    return fail(Code::kUnavailable, kNoRoom);
  const bool damaged = primary == SQLITE_CORRUPT || primary == SQLITE_NOTADB;
  const std::string message = join({what, ": ", text, " (", std::to_string(code), ")"});
  return damaged ? database_damaged(message) : fail(Code::kIo, message);
}

int keep_owner(int, unsigned, unsigned) {
  return 0;
}

// As root, SQLite gives each WAL file that it opens the owner of the database. That is a write,
// which would block a reader on the event loop while the file system is frozen.
bool disable_fchown() {
  sqlite3_vfs* vfs = sqlite3_vfs_find("unix");
  return vfs != nullptr &&
         vfs->xSetSystemCall(vfs, "fchown", reinterpret_cast<sqlite3_syscall_ptr>(keep_owner)) ==
             SQLITE_OK;
}

Result<SqliteDatabase> open_database(const std::string& path, const char* vfs, int flags) {
  [[maybe_unused]] static const bool kIsDisabled = disable_fchown();
  sqlite3* handle = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &handle, flags | SQLITE_OPEN_NOMUTEX, vfs);
  SqliteDatabase database(handle);
  if (code != SQLITE_OK) return sqlite_error(handle, "open " + path);
  sqlite3_extended_result_codes(handle, 1);
  sqlite3_db_config(handle, SQLITE_DBCONFIG_LOOKASIDE, nullptr, 512, 32);
  return database;
}

Result<> run(const SqliteDatabase& database, const char* sql) {
  if (sqlite3_exec(database.get(), sql, nullptr, nullptr, nullptr) == SQLITE_OK) return {};
  return sqlite_error(database.get(), "prepare the database");
}

Result<> compile(const SqliteDatabase& database, const char* sql, SqliteStatement& statement) {
  sqlite3_stmt* compiled = nullptr;
  const int code =
      sqlite3_prepare_v3(database.get(), sql, -1, SQLITE_PREPARE_PERSISTENT, &compiled, nullptr);
  statement.reset(compiled);
  if (code == SQLITE_OK) return {};
  return sqlite_error(database.get(), "prepare the database");
}

// One use of a statement: bound values and read locks end with it.
class Use {
 public:
  explicit Use(const SqliteStatement& statement) : statement_(statement.get()) {}
  Use(const Use&) = delete;
  Use& operator=(const Use&) = delete;
  ~Use() { sqlite3_reset(statement_); }

  Use& text(std::string_view value) {
    sqlite3_bind_text64(statement_, ++bound_, data_of(value), value.size(), SQLITE_STATIC,
                        SQLITE_UTF8);
    return *this;
  }
  Use& blob(std::string_view value) {
    sqlite3_bind_blob64(statement_, ++bound_, data_of(value), value.size(), SQLITE_STATIC);
    return *this;
  }
  Use& number(uint64_t value) {
    sqlite3_bind_int64(statement_, ++bound_, static_cast<sqlite3_int64>(value));
    return *this;
  }
  // False: done.
  Result<bool> step(std::string_view what) {
    if (statement_ == nullptr) return fail(Code::kIo, "the database is closed");
    const int code = sqlite3_step(statement_);
    if (code == SQLITE_ROW) return true;
    if (code == SQLITE_DONE) return false;
    return sqlite_error(sqlite3_db_handle(statement_), what);
  }
  Result<> finish(std::string_view what) {
    TRY(step(what));
    return {};
  }
  std::string_view bytes(int column) const {
    const void* data = sqlite3_column_blob(statement_, column);
    const auto size = static_cast<size_t>(sqlite3_column_bytes(statement_, column));
    return data == nullptr ? std::string_view()
                           : std::string_view(static_cast<const char*>(data), size);
  }
  uint64_t integer(int column) const {
    return static_cast<uint64_t>(sqlite3_column_int64(statement_, column));
  }

 private:
  // A null pointer would bind NULL instead of the empty string.
  static const char* data_of(std::string_view value) { return value.empty() ? "" : value.data(); }

  sqlite3_stmt* statement_;
  int bound_ = 0;
};

Result<uint64_t> read_number(const SqliteDatabase& database, const char* sql) {
  SqliteStatement statement;
  TRY(compile(database, sql, statement));
  Use use(statement);
  TRY(use.step("prepare the database"));
  return use.integer(0);
}

uint32_t checksum(const RowFields& row) {
  const uint64_t values[] = {row.create_rev, row.mod_rev, row.revisions, row.flags};
  char numbers[3 * sizeof(uint64_t) + sizeof row.flags];  // little-endian
#pragma GCC unroll 28
  for (size_t at = 0; at < sizeof numbers; ++at)
    numbers[at] = static_cast<char>(values[at / 8] >> (at % 8 * 8));
  return crc32c(row.value, crc32c({numbers, sizeof numbers}, crc32c(row.key)));
}

#define CORACLE_ROW_COLUMNS "key, create_rev, mod_rev, version, flags, crc, value"
#define CORACLE_PUT_ROW                                                                       \
  "INSERT INTO object(" CORACLE_ROW_COLUMNS                                                   \
  ") VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7)"                                                      \
  " ON CONFLICT(key) DO UPDATE SET create_rev=?2, mod_rev=?3, version=?4, flags=?5, crc=?6, " \
  "value=?7"

Result<> write_row(const SqliteStatement& statement, const RowFields& row) {
  Use use(statement);
  use.text(row.key).number(row.create_rev).number(row.mod_rev).number(row.revisions);
  const uint32_t crc = row.intact ? checksum(row) : ~checksum(row);
  return use.number(row.flags).number(crc).blob(row.value).finish("write a row");
}

RowFields row_of(const Use& use) {
  RowFields row;
  row.key = use.bytes(0);
  row.create_rev = use.integer(1);
  row.mod_rev = use.integer(2);
  row.revisions = use.integer(3);
  row.flags = static_cast<uint32_t>(use.integer(4));
  row.value = use.bytes(6);
  row.intact = checksum(row) == static_cast<uint32_t>(use.integer(5));
  return row;
}

Result<> feed(Use& use, RowSink& sink, std::string_view what) {
  while (TRY(use.step(what))) {
    if (!sink.on_row(row_of(use))) break;
  }
  return {};
}

Result<> feed_keys(Use& use, KeySink& sink) {
  while (TRY(use.step("list keys")))
    sink.on_key(use.bytes(0), static_cast<int64_t>(use.integer(1)));
  return {};
}

}  // namespace

Error database_damaged(std::string_view finding) {
  return with_reason(fail(Code::kCorrupt, join({"the database is damaged: ", finding})),
                     kDatabaseDamaged);
}

bool is_full(const Error& error) {
  return error.code == Code::kUnavailable;
}

Result<std::unique_ptr<Writer>> Writer::open(const std::string& path,
                                             const char* vfs,
                                             Purpose purpose) {
  before_blocking_call("open the database for writing");
  std::unique_ptr<Writer> writer(new Writer());
  writer->database_ = TRY(open_database(path, vfs, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE));
  // This takes effect only before the first table; later it would cost a write.
  if (TRY(read_number(writer->database_, "PRAGMA page_count")) == 0)
    TRY(run(writer->database_, kShrinkable));
  TRY(run(writer->database_, purpose == Purpose::kFill ? kFillSettings : kWriterSettings));
  TRY(writer->prepare());
  writer->can_shrink_ = TRY(read_number(writer->database_, "PRAGMA auto_vacuum")) != 0;
  return writer;
}

Result<> Writer::prepare() {
  // Writing the tables only when they are missing: a full disk must not keep the store from
  // opening.
  if (!compile(database_, "SELECT v FROM meta WHERE k = ?1", get_meta_)) {
    TRY(run(database_, kTables));
    TRY(compile(database_, "SELECT v FROM meta WHERE k = ?1", get_meta_));
  }
  {
    Use use(get_meta_);
    const bool found = TRY(use.number(kMetaFormat).step("read the database's format"));
    const uint64_t format = found ? use.integer(0) : 0;
    if (is_later_format(format, kFormat)) return later_format("the database", format, kFormat);
    if (format != kFormat)
      return fail(Code::kCorrupt, "the format number of the database is damaged");
  }
  TRY(compile(database_, "BEGIN IMMEDIATE", begin_));
  TRY(compile(database_, "COMMIT", commit_));
  TRY(compile(database_, CORACLE_PUT_ROW, put_));
  TRY(compile(database_, "DELETE FROM object WHERE key = ?1", remove_));
  TRY(compile(database_, "INSERT OR REPLACE INTO meta(k, v) VALUES(?1, ?2)", set_meta_));
  TRY(compile(database_, "PRAGMA page_count", page_count_));
  TRY(compile(database_, "PRAGMA freelist_count", free_count_));
  return measure();
}

Result<std::optional<Applied>> Writer::applied() {
  Use use(get_meta_);
  if (!TRY(use.number(kMetaApplied).step("read the applied index")))
    return std::optional<Applied>();
  std::optional<Applied> applied = Applied::decode(use.bytes(0));
  if (!applied) return fail(Code::kCorrupt, "the applied index in the database is damaged");
  return applied;
}

Result<std::optional<Identity>> Writer::identity() {
  Use use(get_meta_);
  if (!TRY(use.number(kMetaIdentity).step("read the identity"))) return std::optional<Identity>();
  const std::string_view bytes = use.bytes(0);
  if (bytes.size() != 20 || get_u32(bytes.data()) != crc32c(bytes.substr(4)))
    return fail(Code::kCorrupt, "the identity in the database is damaged");
  return std::optional<Identity>({get_u64(&bytes[4]), get_u64(&bytes[12])});
}

Result<> Writer::set_identity(const Identity& identity) {
  std::string numbers;
  put_u64(numbers, identity.cluster);
  put_u64(numbers, identity.member);
  std::string bytes;
  put_u32(bytes, crc32c(numbers));
  return set_meta(kMetaIdentity, bytes + numbers);
}

Result<> Writer::set_meta(uint64_t key, std::string_view value) {
  return Use(set_meta_).number(key).blob(value).finish("write the database metadata");
}

Result<> Writer::begin() {
  before_blocking_call("write the database");
  return Use(begin_).finish("begin");
}

Result<> Writer::put(const RowFields& row) {
  return write_row(put_, row);
}

Result<bool> Writer::merge(const RowFields& row) {
  if (merge_ == nullptr) TRY(compile(database_, CORACLE_PUT_ROW " WHERE mod_rev < ?3", merge_));
  TRY(write_row(merge_, row));
  return sqlite3_changes(database_.get()) > 0;
}

Result<bool> Writer::remove(std::string_view key) {
  TRY(Use(remove_).text(key).finish("delete a row"));
  return sqlite3_changes(database_.get()) > 0;
}

Result<> Writer::commit(const Applied& applied) {
  TRY(set_meta(kMetaApplied, applied.encode()));
  if (!applied.keys_witness.empty()) TRY(set_meta(kMetaKeysWitness, applied.keys_witness));
  int pages_before = 0;
  int ignored = 0;
  sqlite3_db_status(database_.get(), SQLITE_DBSTATUS_CACHE_WRITE, &pages_before, &ignored, 1);
  TRY(Use(commit_).finish("commit"));
  int pages = 0;
  sqlite3_db_status(database_.get(), SQLITE_DBSTATUS_CACHE_WRITE, &pages, &ignored, 1);
  wal_pages_ += static_cast<uint64_t>(pages);
  return measure();
}

void Writer::roll_back() {
  if (sqlite3_get_autocommit(database_.get()) != 0) return;
  sqlite3_exec(database_.get(), "ROLLBACK", nullptr, nullptr, nullptr);
}

Result<> Writer::sync_commits(bool sync) {
  return run(database_, sync ? "PRAGMA synchronous=FULL" : "PRAGMA synchronous=NORMAL");
}

Result<bool> Writer::checkpoint() {
  int in_wal = 0;
  int moved = 0;
  const int code = sqlite3_wal_checkpoint_v2(database_.get(), nullptr, SQLITE_CHECKPOINT_PASSIVE,
                                             &in_wal, &moved);
  if (code == SQLITE_BUSY) return false;
  if (code != SQLITE_OK) return sqlite_error(database_.get(), "checkpoint");
  if (in_wal != moved) return false;
  wal_pages_ = 0;
  return true;
}

Result<> Writer::check_structure() {
  constexpr uint64_t kCheckedBytesMax = uint64_t{16} << 20;
  if (bytes_used_ > kCheckedBytesMax) return {};
  SqliteStatement statement;
  TRY(compile(database_, "PRAGMA integrity_check(1)", statement));
  Use use(statement);
  TRY(use.step("check the database"));
  if (use.bytes(0) == "ok") return {};
  return database_damaged(split(use.bytes(0), '\n').back());
}

Result<> Writer::measure() {
  Use pages(page_count_);
  TRY(pages.step("count pages"));
  Use free_pages(free_count_);
  TRY(free_pages.step("count free pages"));
  const uint64_t total = pages.integer(0);
  const uint64_t unused = free_pages.integer(0);
  bytes_used_ = (total > unused ? total - unused : 0) * 4096;
  bytes_free_ = unused * 4096;
  return {};
}

Result<> Writer::shrink(uint64_t pages) {
  const std::string sql = join({"PRAGMA incremental_vacuum(", std::to_string(pages), ")"});
  TRY(run(database_, sql.c_str()));
  return measure();
}

Result<> Writer::copy_to(const std::string& path) {
  TRY(run(database_, kShrinkable));
  SqliteStatement vacuum;
  TRY(compile(database_, "VACUUM INTO ?1", vacuum));
  return Use(vacuum).text(path).finish("copy the database");
}

Result<> Writer::overwrite_deleted(bool overwrite) {
  return run(database_, overwrite ? "PRAGMA secure_delete=ON" : "PRAGMA secure_delete=FAST");
}

void Writer::release_memory() {
  sqlite3_db_release_memory(database_.get());
}

Result<std::unique_ptr<Reader>> Reader::open(const std::string& path, const char* vfs) {
  std::unique_ptr<Reader> reader(new Reader());
  reader->vfs_ = vfs;
  TRY(reader->reopen(path));
  return reader;
}

void Reader::close() {
  for (SqliteStatement* statement : {&begin_, &end_, &get_, &scan_, &count_, &contains_, &index_}) {
    statement->reset();
  }
  database_.reset();
}

Result<> Reader::reopen(const std::string& path) {
  close();
  database_ = TRY(open_database(path, vfs_, SQLITE_OPEN_READWRITE));
  TRY(run(database_, kReaderSettings));
  return prepare();
}

Result<> Reader::prepare() {
  TRY(compile(database_, "BEGIN", begin_));
  TRY(compile(database_, "COMMIT", end_));
  TRY(compile(database_, "SELECT " CORACLE_ROW_COLUMNS " FROM object WHERE key = ?1", get_));
  TRY(compile(database_,
              "SELECT " CORACLE_ROW_COLUMNS " FROM object WHERE key > ?1 AND key < ?2 ORDER BY key",
              scan_));
  TRY(compile(database_, "SELECT count(*) FROM object WHERE key > ?1 AND key < ?2", count_));
  TRY(compile(database_, "SELECT key, id FROM object WHERE key > ?1 AND key < ?2 ORDER BY key",
              index_));
  return compile(database_, "SELECT 1 FROM object WHERE key = ?1", contains_);
}

Result<bool> Reader::get(std::string_view key, RowSink& sink) const {
  Use use(get_);
  if (!TRY(use.text(key).step("read a row"))) return false;
  sink.on_row(row_of(use));
  return true;
}

Result<> Reader::scan(std::string_view after, std::string_view end, RowSink& sink) const {
  Use use(scan_);
  return feed(use.text(after).text(end), sink, "list rows");
}

Result<std::string> Reader::keys_witness() const {
  SqliteStatement statement;
  TRY(compile(database_, "SELECT v FROM meta WHERE k = ?1", statement));
  Use use(statement);
  if (!TRY(use.number(kMetaKeysWitness).step("read the digest of the keys"))) return std::string();
  return std::string(use.bytes(0));
}

Result<uint64_t> Reader::count(std::string_view after, std::string_view end) const {
  Use use(count_);
  TRY(use.text(after).text(end).step("count rows"));
  return use.integer(0);
}

Result<bool> Reader::contains(std::string_view key) const {
  return Use(contains_).text(key).step("look up a row");
}

Result<> Reader::scan_index(std::string_view after, std::string_view end, KeySink& sink) const {
  Use use(index_);
  return feed_keys(use.text(after).text(end), sink);
}

Result<> Reader::scan_table(RowSink& sink) const {
  SqliteStatement statement;
  TRY(compile(database_, "SELECT " CORACLE_ROW_COLUMNS ", id FROM object ORDER BY id", statement));
  Use use(statement);
  while (TRY(use.step("list rows"))) {
    RowFields row = row_of(use);
    row.id = static_cast<int64_t>(use.integer(7));
    if (!sink.on_row(row)) break;
  }
  return {};
}

// The index lacks the column `flags`, so SQLite cannot answer from it.
Result<> Reader::scan_table_keys(KeySink& sink) const {
  SqliteStatement statement;
  TRY(compile(database_, "SELECT key, id, flags FROM object ORDER BY id", statement));
  Use use(statement);
  return feed_keys(use, sink);
}

Result<bool> Reader::get_by_id(int64_t id,
                               std::optional<std::string_view> key,
                               RowSink& sink) const {
  SqliteStatement statement;
  TRY(compile(database_,
              "SELECT coalesce(?2, key), create_rev, mod_rev, version, flags, crc, value"
              " FROM object WHERE id = ?1",
              statement));
  Use use(statement);
  use.number(static_cast<uint64_t>(id));
  if (key) use.text(*key);
  if (!TRY(use.step("read a row"))) return false;
  sink.on_row(row_of(use));
  return true;
}

Result<bool> Reader::is_misindexed(std::string_view key) const {
  SqliteStatement statement;
  TRY(compile(database_, "SELECT key FROM object WHERE id = (SELECT id FROM object WHERE key = ?1)",
              statement));
  Use use(statement);
  return TRY(use.text(key).step("read a row")) && use.bytes(0) != key;
}

void Reader::release_memory() const {
  sqlite3_db_release_memory(database_.get());
}

Result<> Reader::begin() const {
  return Use(begin_).finish("begin a read transaction");
}

void Reader::end() const {
  static_cast<void>(Use(end_).finish("end a read transaction"));
}

}  // namespace coracle::store
