// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/offsite/backup_objects.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "pki/seal.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kBackupHeadMagic("CoracleS\1\0\0\0", 12);
constexpr std::string_view kBackupSizePurpose = "size";
constexpr size_t kWrappedKeyBytes = store::kSealedMore + pki::kSealKeyBytes;
constexpr size_t kEncryptedSizeBytes = pki::kSealBytes + 8;
constexpr size_t kBackupHeadBytes =
    kBackupHeadMagic.size() + kWrappedKeyBytes + kEncryptedSizeBytes;
constexpr size_t kEncryptedRecordBytes = kBackupRecordBytes + pki::kSealBytes;
constexpr size_t kBackupPartBytes = kRecordsPerPart * kEncryptedRecordBytes;
constexpr size_t kPartPagesMax = 10'000;

std::string part_path(std::string_view path, uint64_t index) {
  return join({backup_parts_path(path), "/", std::to_string(index)});
}

}  // namespace

std::string backup_parts_path(std::string_view path) {
  return join({"parts/", path});
}

BackupKey make_backup_key(const store::Vault& vault, std::string_view path, port::Random& random) {
  BackupKey key{std::string(pki::kSealKeyBytes, '\0'), {}};
  random.fill(key.bytes.data(), key.bytes.size());
  key.wrapped = vault.encrypt(path, key.bytes);
  return key;
}

BackupWriter::BackupWriter(http::S3Client& client,
                           std::string path,
                           BackupKey key,
                           port::Random& random)
    : client_(client),
      path_(std::move(path)),
      key_(std::move(key)),
      random_(random) {
  part_.reserve(kBackupHeadBytes + kBackupPartBytes);
}

void BackupWriter::encrypt_record() {
  part_ += pki::seal(key_.bytes, std::to_string(records_++), record_, random_);
  record_.clear();
}

// Not every server compares a body with its signed digest, so each object is read back.
Result<> BackupWriter::upload(const std::string& path) {
  TRY(client_.put(path, part_));
  const std::string stored = TRY(client_.get(path, kBackupHeadBytes + kBackupPartBytes));
  if (stored != part_)
    return fail(Code::kCorrupt,
                client_.location().url_of(path) + " differs from what was uploaded");
  part_.clear();
  return {};
}

Result<> BackupWriter::write(std::string_view bytes) {
  size_ += bytes.size();
  while (!bytes.empty()) {
    const std::string_view fitting = bytes.substr(0, kBackupRecordBytes - record_.size());
    record_ += fitting;
    bytes.remove_prefix(fitting.size());
    if (record_.size() == kBackupRecordBytes) encrypt_record();
    if (part_.size() == kBackupPartBytes)
      TRY(upload(part_path(path_, records_ / kRecordsPerPart - 1)));
  }
  return {};
}

Result<> BackupWriter::finish() {
  // A new leader removes the parts of unfinished uploads, and begins with this one.
  if (records_ >= kRecordsPerPart) TRY(client_.check_exists(part_path(path_, 0)));
  if (!record_.empty()) encrypt_record();
  std::string size;
  put_u64(size, size_);
  part_.insert(0, join({kBackupHeadMagic, key_.wrapped,
                        pki::seal(key_.bytes, kBackupSizePurpose, size, random_)}));
  Result<> uploaded = upload(path_);
  if (!uploaded) static_cast<void>(client_.remove(path_));  // It must not count as the newest.
  return uploaded;
}

Error BackupReader::damaged() const {
  return fail(Code::kCorrupt,
              client_.location().url_of(path_) +
                  " is damaged, renamed, or of a later release; name an older backup");
}

Result<> BackupReader::open(std::string path, const store::Vault& vault) {
  path_ = std::move(path);
  std::string head = TRY(client_.get(path_, kBackupHeadBytes + kBackupPartBytes));
  if (head.size() < kBackupHeadBytes || !head.starts_with(kBackupHeadMagic)) return damaged();
  key_ = head.substr(kBackupHeadMagic.size(), kWrappedKeyBytes);
  if (!vault.can_open(key_)) return vault.missing();
  if (!store::is_sealed(key_) || !vault.open(path_, key_)) return damaged();
  const Result<std::string> size =
      pki::unseal(key_, kBackupSizePurpose,
                  head.substr(kBackupHeadBytes - kEncryptedSizeBytes, kEncryptedSizeBytes));
  if (!size) return damaged();
  size_ = get_u64(size->data());
  last_part_ = std::move(head.erase(0, kBackupHeadBytes));
  return {};
}

Result<> BackupReader::decrypt_record() {
  const uint64_t index = position_ / kBackupRecordBytes;
  const size_t offset = static_cast<size_t>(index % kRecordsPerPart) * kEncryptedRecordBytes;
  const bool is_last = index / kRecordsPerPart == size_ / kBackupRecordBytes / kRecordsPerPart;
  if (offset == 0 && !is_last)
    part_ = TRY(client_.get(part_path(path_, index / kRecordsPerPart), kBackupPartBytes));
  const std::string_view part = is_last ? last_part_ : part_;
  Result<std::string> record =
      pki::unseal(key_, std::to_string(index),
                  part.substr(std::min(offset, part.size()), kEncryptedRecordBytes));
  if (!record || record->size() != std::min<uint64_t>(size_ - position_, kBackupRecordBytes))
    return damaged();
  record_ = std::move(*record);
  return {};
}

Result<size_t> BackupReader::read(char* out, size_t bytes) {
  if (position_ == size_) return size_t{0};
  const auto offset = static_cast<size_t>(position_ % kBackupRecordBytes);
  if (offset == 0) TRY(decrypt_record());
  const size_t count = record_.copy(out, bytes, offset);
  position_ += count;
  return count;
}

Result<> remove_backup_parts(http::S3Client& client, std::string_view path) {
  Result<> head = client.check_exists(path);
  if (head || head.error().code != Code::kNotFound) return head;
  const std::string directory = backup_parts_path(path) + "/";
  std::string token;
  for (size_t pages = 0; pages < kPartPagesMax; ++pages) {
    const http::S3Page page = TRY(client.list_page(directory, token));
    for (const std::string& name : page.names) {
      if (parse_unsigned(name)) TRY(client.remove(directory + name));
    }
    if (page.next.empty() || std::exchange(token, page.next) == page.next) break;
  }
  return {};
}

}  // namespace coracle::cluster
