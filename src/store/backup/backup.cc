// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/backup/backup.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "base/bytes.h"
#include "store/backup/fence.h"
#include "store/backup/row_stream.h"
#include "store/disk/later_format.h"
#include "store/disk/state_files.h"
#include "store/replication/roster.h"

namespace coracle::store {
namespace {

constexpr std::string_view kMagic = "CoracleB";
constexpr uint32_t kFormatRowsOnly = 1;
constexpr uint32_t kFormat = 2;
constexpr size_t kHeadBytes = 8 + 4 + 4 + 24;
constexpr size_t kSectionHeadBytes = 12;
constexpr size_t kSectionBytesMax = 16 * 1024 * 1024;
constexpr std::string_view kAttachmentPurpose = "the attachment of a backup";

enum Section : uint32_t { kEnd = 0, kOrigin = 1, kEntry = 2, kAttachment = 3 };

Error damaged() {
  return fail(Code::kCorrupt, "the backup is damaged or truncated: restore another one");
}

std::string head_of(raft::EntryId at, uint64_t cluster) {
  std::string numbers;
  put_u64(numbers, at.index);
  put_u64(numbers, at.term);
  put_u64(numbers, cluster);
  std::string head(kMagic);
  put_u32(head, kFormat);
  put_u32(head, crc32c(numbers));
  return head + numbers;
}

std::string section(Section type, std::string_view contents) {
  std::string rest;
  put_u32(rest, type);
  put_u32(rest, static_cast<uint32_t>(contents.size()));
  rest += contents;
  std::string out;
  put_u32(out, crc32c(rest));
  return out + rest;
}

// Yields the pieces, in chunks of the usual size, and then all that another source yields.
class PrefixedSource final : public SnapshotSource {
 public:
  PrefixedSource(std::deque<std::string> pieces, std::unique_ptr<SnapshotSource> rest)
      : pieces_(std::move(pieces)),
        rest_(std::move(rest)) {}
  Result<bool> next(std::string& chunk) override {
    if (pieces_.empty()) return rest_->next(chunk);
    chunk = pieces_.front().substr(0, kSnapshotChunkBytesMax);
    pieces_.front().erase(0, chunk.size());
    if (pieces_.front().empty()) pieces_.pop_front();
    return true;
  }

 private:
  std::deque<std::string> pieces_;
  std::unique_ptr<SnapshotSource> rest_;
};

Result<> sync_file(port::Disk& disk, const std::string& path) {
  return TRY(disk.open(path, port::OpenMode::kReadWrite))->sync();
}

Result<> remove_contents(port::Disk& disk, const std::string& directory) {
  TRY(disk.remove_tree(directory));
  return disk.make_directories(directory);
}

}  // namespace

std::unique_ptr<SnapshotSource> make_backup(const BackupHead& head,
                                            std::unique_ptr<SnapshotSource> rows) {
  std::string origin;
  put_u64(origin, static_cast<uint64_t>(head.created.ns));
  std::deque<std::string> pieces{head_of(head.applied, head.cluster),
                                 section(kOrigin, origin + head.roster)};
  for (const raft::Entry& entry : head.unapplied) {
    std::string contents;
    put_u64(contents, entry.term);
    put_u64(contents, entry.index);
    pieces.push_back(section(kEntry, contents.append(entry.data.view())));
  }
  pieces.push_back(section(kEnd, {}));
  return std::make_unique<PrefixedSource>(std::move(pieces), std::move(rows));
}

std::unique_ptr<SnapshotSource> with_attachment(std::unique_ptr<SnapshotSource> backup,
                                                std::string_view attachment,
                                                const Vault& vault) {
  std::string head;
  const Result<bool> got = backup->next(head);
  ASSERT(got && head.size() == kHeadBytes);
  std::deque<std::string> pieces{
      std::move(head), section(kAttachment, vault.encrypt(kAttachmentPurpose, attachment))};
  return std::make_unique<PrefixedSource>(std::move(pieces), std::move(backup));
}

Result<BackupFile> BackupFile::open(port::Disk& disk, const std::string& path) {
  // It is read more than once, and opening a pipe would wait for its writer.
  if (const auto stat = disk.stat(path); stat && stat->type != port::FileType::kFile)
    return fail(Code::kBadRequest, path + " is not a regular file: save the backup to one first");
  BackupFile backup;
  backup.file_ = TRY(disk.open(path, port::OpenMode::kRead));
  const std::string head = TRY(backup.read(kHeadBytes));
  if (!head.starts_with(kMagic))
    return fail(
        Code::kCorrupt,
        "the file is not a Coracle backup. If it is from a bucket, it is only a part of one: give "
        "s3://BUCKET/FOLDER, or download that whole folder and give the directory");
  if (head.size() < kHeadBytes) return damaged();
  const uint32_t format = get_u32(&head[8]);
  if (is_later_format(format, kFormat)) return later_format("the backup", format, kFormat);
  if (format != kFormat && format != kFormatRowsOnly) return damaged();
  if (get_u32(&head[12]) != crc32c(std::string_view(head).substr(16))) return damaged();
  backup.at_ = {get_u64(&head[24]), get_u64(&head[16])};
  backup.cluster_ = get_u64(&head[32]);
  for (bool more = format == kFormat; more;)
    more = TRY(backup.read_section());
  return backup;
}

Result<std::string> BackupFile::read(size_t bytes) {
  std::string out(bytes, '\0');
  out.resize(TRY(file_->read_at(offset_, out.data(), out.size())));
  offset_ += out.size();
  return out;
}

// False after the last one.
Result<bool> BackupFile::read_section() {
  const std::string head = TRY(read(kSectionHeadBytes));
  if (head.size() < kSectionHeadBytes || get_u32(&head[8]) > kSectionBytesMax) return damaged();
  const std::string bytes = TRY(read(get_u32(&head[8])));
  const std::string_view contents = bytes;
  if (get_u32(head.data()) != crc32c(contents, crc32c(head.substr(4)))) return damaged();
  const uint32_t type = get_u32(&head[4]);
  if (type == kEnd) return false;
  if (type == kAttachment && is_sealed(contents)) {
    attachment_ = contents;
  } else if (type == kOrigin && contents.size() >= 8) {
    const std::optional<Roster> roster = Roster::decode(contents.substr(8));
    if (!roster) return damaged();
    created_ = Wall{static_cast<int64_t>(get_u64(contents.data()))};
    members_ = roster->members();
  } else if (type == kEntry && contents.size() >= 16 &&
             get_u64(&contents[8]) == last_version() + 1) {
    entries_.push_back({get_u64(contents.data()), get_u64(&contents[8]), raft::EntryType::kNormal,
                        raft::Payload(contents.substr(16))});
  } else {
    return damaged();
  }
  return true;
}

Result<std::string> BackupFile::attachment(const Vault& vault) const {
  std::string text = attachment_;
  TRY(vault.open(kAttachmentPurpose, text));
  return text;
}

Result<uint64_t> BackupFile::verify(const Vault* vault) {
  RowDecoder decoder;
  std::string chunk(kSnapshotChunkBytesMax, '\0');
  for (uint64_t at = offset_;;) {
    const size_t got = TRY(file_->read_at(at, chunk.data(), chunk.size()));
    if (got == 0) break;
    at += got;
    decoder.add(std::string_view(chunk).substr(0, got));
    for (RowFields row;;) {
      const Result<bool> more = decoder.next(row);
      if (!more) return damaged();
      if (!*more) break;
      std::string text(row.value);
      if (vault != nullptr) TRY(vault->open(row.key, text));
    }
  }
  if (!decoder.complete()) return damaged();
  return decoder.rows();
}

// The result is the state of a member that belongs to no configuration, so opening it starts no
// election and appends nothing to the log.
Result<> BackupFile::load_rows(const std::string& path, const Vault& vault, port::Disk& disk) {
  const auto loader = TRY(RowLoader::open(path, disk.sqlite_vfs(), vault));
  Result<> loaded;
  std::string chunk(kSnapshotChunkBytesMax, '\0');
  for (uint64_t at = offset_; loaded;) {
    const size_t got = TRY(file_->read_at(at, chunk.data(), chunk.size()));
    if (got == 0) break;
    at += got;
    loaded = loader->add(std::string_view(chunk).substr(0, got));
  }
  Applied applied;
  applied.last = at_;
  applied.point.next_index = at_.index + 1;
  applied.point.term = at_.term;
  applied.roster = Roster::joining(cluster_, members_).encode();
  if (loaded) loaded = loader->finish(applied, {cluster_, kFirstFormerMember});
  lacked_key_ = loader->lacks_key;
  if (!loaded && loaded.error().code == Code::kCorrupt && !lacked_key_) return damaged();
  return loaded;
}

Result<RecoveryReport> BackupFile::restore(const StoreOptions& options,
                                           Vault& vault,
                                           port::Disk& disk,
                                           RecoveryOptions recovery) {
  TRY(disk.make_directories(options.directory));
  if (!TRY(disk.list(options.directory)).empty()) {
    return fail(Code::kConflict,
                join({options.directory, " is not empty: restore into a new directory"}));
  }
  TRY(vault.load());
  recovery.entries = entries_;
  const std::string path = options.directory + "/" + kStateFiles[0];
  Result<> loaded = load_rows(path, vault, disk);
  if (loaded) loaded = sync_file(disk, path);
  Result<RecoveryReport> report =
      loaded ? reset_store(options, vault, disk, recovery) : std::move(loaded).error();
  if (!report) static_cast<void>(remove_contents(disk, options.directory));
  return report;
}

}  // namespace coracle::store
