// SPDX-License-Identifier: GPL-2.0-or-later
// Nothing that an S3 server says can put a control character into a message, or pass for the name
// of another backup.
#include "backup/parts/backup_name.h"
#include "backup/s3/responses.h"
#include "http/syntax.h"

namespace coracle {
namespace {

void run(const std::string& text) {
  const Error error =
      backup::s3_error({301, {{"x-amz-bucket-region", text}}}, text, {"name", "secret"});
  ASSERT(http::is_field_value(error.message));
  const Result<backup::ObjectPage> page = backup::parse_s3_listing(text, 1);
  if (!page) return;
  for (const backup::ObjectEntry& object : page->objects) {
    const std::optional<backup::BackupName> name = backup::BackupName::parse(object.path);
    ASSERT(!name || name->text() == object.path);
  }
}

}  // namespace
}  // namespace coracle

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  coracle::run({reinterpret_cast<const char*>(bytes), size});
  return 0;
}
