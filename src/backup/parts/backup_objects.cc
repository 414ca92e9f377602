// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/parts/backup_objects.h"

#include "backup/parts/backup_name.h"
#include "base/bytes.h"
#include "pki/seal.h"

namespace coracle::backup {
namespace {

constexpr std::string_view kBackupHeadMagic("CoracleS\1\0\0\0", 12);
constexpr std::string_view kBackupSizePurpose = "size";
constexpr size_t kBackupRecordBytes = 64 * 1024;
constexpr size_t kRecordsPerPart = 15;
constexpr size_t kWrappedKeyBytes = store::kSealedMore + pki::kSealKeyBytes;
constexpr size_t kEncryptedSizeBytes = pki::kSealBytes + 8;
constexpr size_t kBackupHeadBytes =
    kBackupHeadMagic.size() + kWrappedKeyBytes + kEncryptedSizeBytes;
constexpr size_t kEncryptedRecordBytes = kBackupRecordBytes + pki::kSealBytes;
constexpr size_t kBackupPartBytes = kRecordsPerPart * kEncryptedRecordBytes;

std::string parts_folder(std::string_view path) {
  return join({"parts/", path, "/"});
}

}  // namespace

Error PartsReader::damaged() const {
  return fail(Code::kCorrupt,
              store_.url_of(path_) + " is damaged or was renamed; name an older backup");
}

Result<> PartsReader::open(std::string path, const store::Vault& vault) {
  path_ = std::move(path);
  const std::string head = TRY(store_.get_small(path_, {0, kBackupHeadBytes}));
  if (head.size() < kBackupHeadBytes || !head.starts_with(kBackupHeadMagic)) return damaged();
  key_ = head.substr(kBackupHeadMagic.size(), kWrappedKeyBytes);
  if (!vault.can_open(key_)) return vault.missing();
  if (!store::is_sealed(key_) || !vault.open(path_, key_)) return damaged();
  const Result<std::string> size =
      pki::unseal(key_, kBackupSizePurpose, head.substr(kBackupHeadBytes - kEncryptedSizeBytes));
  if (!size) return damaged();
  size_ = get_u64(size->data());
  return {};
}

Result<> PartsReader::decrypt_record() {
  const uint64_t index = position_ / kBackupRecordBytes;
  const uint64_t part = index / kRecordsPerPart;
  const size_t offset = static_cast<size_t>(index % kRecordsPerPart) * kEncryptedRecordBytes;
  if (offset == 0 && part == size_ / kBackupRecordBytes / kRecordsPerPart)
    part_ = TRY(store_.get_small(path_, {kBackupHeadBytes, kBackupPartBytes}));
  else if (offset == 0)
    part_ =
        TRY(store_.get_small(parts_folder(path_) + std::to_string(part), {0, kBackupPartBytes}));
  Result<std::string> record = pki::unseal(
      key_, std::to_string(index),
      std::string_view(part_).substr(std::min(offset, part_.size()), kEncryptedRecordBytes));
  if (!record || record->size() != std::min<uint64_t>(size_ - position_, kBackupRecordBytes))
    return damaged();
  record_ = std::move(*record);
  return {};
}

Result<size_t> PartsReader::read(char* out, size_t bytes) {
  if (position_ == size_) return size_t{0};
  const auto offset = static_cast<size_t>(position_ % kBackupRecordBytes);
  if (offset == 0) TRY(decrypt_record());
  const size_t count = record_.copy(out, bytes, offset);
  position_ += count;
  return count;
}

Result<> remove_parts_backup(ObjectStore& store, std::string_view path) {
  TRY(store.remove(path));
  const std::string folder = parts_folder(path);
  return store.list(folder, Listing::kChildren, [&](const ObjectEntry& object) {
    return parse_unsigned(object.path.substr(folder.size())) ? store.remove(object.path)
                                                             : Result<>();
  });
}

Result<> remove_headless_parts(ObjectStore& store, std::string_view series, uint64_t owner) {
  for (const std::string& text : TRY(store.list_names(parts_folder(series)))) {
    const std::optional<BackupName> name = BackupName::parse(text);
    const std::string path = join({series, "/", text});
    if (name && name->owner == owner && !TRY(store.exists(path)))
      TRY(remove_parts_backup(store, path));
  }
  return {};
}

}  // namespace coracle::backup
