// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/parts/backup_name.h"

#include <algorithm>

#include "backup/s3/signature.h"
#include "base/bytes.h"

namespace coracle::backup {

namespace {

constexpr size_t kBackupNumberDigits = 8;
constexpr std::string_view kBackupNameShape =
    "00000001-20060102T150405Z-0123456789abcdef-01234567-01234567.backup";

}  // namespace

std::optional<BackupName> BackupName::parse(std::string_view text) {
  if (text.size() != kBackupNameShape.size()) return std::nullopt;
  const std::vector<std::string_view> fields = split(text.substr(0, text.rfind('.')), '-');
  if (fields.size() != 5 || fields[1].size() != 16) return std::nullopt;
  std::string extended(fields[1]);
  extended.insert(13, ":").insert(11, ":").insert(6, "-").insert(4, "-");
  const std::optional<uint64_t> number = parse_unsigned(fields[0]);
  const std::optional<Wall> time = parse_rfc3339(extended);
  const std::string ids = from_hex(join({fields[2], fields[3], fields[4]})).value_or("");
  if (!number || !time || *time < Wall{} || ids.size() != 16) return std::nullopt;
  const BackupName name{*number, *time, get_u64(ids.data()), get_u32(&ids[8]), get_u32(&ids[12])};
  if (name.text() != text) return std::nullopt;
  return name;
}

std::string BackupName::text() const {
  std::string digits = std::to_string(number);
  digits.insert(0, kBackupNumberDigits - std::min(digits.size(), kBackupNumberDigits), '0');
  std::string ids;
  put_u64(ids, owner);
  put_u32(ids, key);
  put_u32(ids, random);
  return join(
      {digits, "-", basic_iso8601(time), "-", hex(ids).insert(24, "-").insert(16, "-"), ".backup"});
}

}  // namespace coracle::backup
