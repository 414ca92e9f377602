// SPDX-License-Identifier: GPL-2.0-or-later
// A stream of any length as encrypted objects in S3 (docs/formats.md). All calls block.
//
// Parts are objects of their own, not those of a multipart upload: these would need a buffer of
// 5 MiB to be repeated, and a larger one beyond 48 GiB. The head object is written last and has the
// length and the last part, so a backup is listed only when it is complete.
#pragma once

#include <string>
#include <string_view>

#include "http/s3/s3_client.h"
#include "store/disk/vault.h"

namespace coracle::cluster {

inline constexpr size_t kBackupRecordBytes = 64 * 1024;
inline constexpr size_t kRecordsPerPart = 15;  // Common proxies limit a request to 1 MiB.

// `path` is that of the head in all of these: the series and the name.
std::string backup_parts_path(std::string_view path);

struct BackupKey {
  std::string bytes;
  std::string wrapped;  // by the vault's newest key, and valid only for this path
};
BackupKey make_backup_key(const store::Vault& vault, std::string_view path, port::Random& random);

class BackupWriter {
 public:
  BackupWriter(http::S3Client& client, std::string path, BackupKey key, port::Random& random);

  Result<> write(std::string_view bytes);
  Result<> finish();

 private:
  void encrypt_record();
  Result<> upload(const std::string& path);

  http::S3Client& client_;
  const std::string path_;
  const BackupKey key_;
  port::Random& random_;
  std::string record_;  // not yet encrypted
  std::string part_;    // not yet uploaded
  uint64_t records_ = 0;
  uint64_t size_ = 0;
};

// Returns only authenticated bytes, and reports the end only after the last one.
class BackupReader {
 public:
  explicit BackupReader(http::S3Client& client) : client_(client) {}

  Result<> open(std::string path, const store::Vault& vault);
  Result<size_t> read(char* out, size_t bytes);  // 0: the end
  uint64_t size() const { return size_; }

 private:
  Result<> decrypt_record();
  Error damaged() const;

  http::S3Client& client_;
  std::string path_;
  std::string key_;
  std::string last_part_;
  std::string part_;
  std::string record_;
  uint64_t size_ = 0;
  uint64_t position_ = 0;
};

// Does nothing if the head exists.
Result<> remove_backup_parts(http::S3Client& client, std::string_view path);

}  // namespace coracle::cluster
