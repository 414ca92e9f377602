// SPDX-License-Identifier: GPL-2.0-or-later
// Nothing that an S3 server says can leave its folder, or put a control character into a message.
#include "cluster/offsite/backup_name.h"
#include "http/s3/responses.h"
#include "http/syntax.h"

namespace coracle {
namespace {

void run(const std::string& text) {
  ASSERT(
      http::is_field_value(http::s3_error({301, {{"x-amz-bucket-region", text}}}, text).message));
  const Result<http::S3Page> page = http::parse_s3_listing(text);
  if (!page) return;
  for (const std::string& name : page->names)
    ASSERT(name.find('/') == std::string::npos);
  const std::vector<cluster::BackupName> backups = cluster::parse_backup_names(page->names);
  if (backups.empty()) return;
  ASSERT(cluster::expired_backups(backups, backups.back().owner, 1).size() < backups.size());
  ASSERT(cluster::choose_backup(backups, {&backups.back().key, 1}, "")->newest == backups.back());
}

}  // namespace
}  // namespace coracle

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  coracle::run({reinterpret_cast<const char*>(bytes), size});
  return 0;
}
