// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/offsite/backup_name.h"

#include <algorithm>

#include "base/bytes.h"
#include "http/s3/signature.h"
#include "pki/digest.h"

namespace coracle::cluster {

namespace {

constexpr size_t kBackupNumberDigits = 8;
constexpr std::string_view kBackupNameShape =
    "00000001-20060102T150405Z-0123456789abcdef-01234567-01234567.backup";

}  // namespace

std::string claim_series(std::string_view ns, std::string_view claim) {
  return join({"claims/", ns, "/", claim, "/"});
}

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
  return join({digits, "-", http::basic_iso8601(time), "-",
               hex(ids).insert(24, "-").insert(16, "-"), ".backup"});
}

uint64_t backup_owner(uint64_t cluster, std::string_view uid) {
  return get_u64(pki::sha256(join({std::to_string(cluster), "/", uid})).data());
}

std::vector<BackupName> parse_backup_names(const std::vector<std::string>& names) {
  std::vector<BackupName> backups;
  for (const std::string& text : names) {
    if (const std::optional<BackupName> name = BackupName::parse(text)) backups.push_back(*name);
  }
  return backups;
}

std::vector<BackupName> expired_backups(std::span<const BackupName> backups,
                                        uint64_t owner,
                                        size_t retention) {
  std::vector<BackupName> kept;
  std::vector<BackupName> expired;
  for (size_t i = backups.size(); i-- > 0;) {
    const BackupName& each = backups[i];
    if (each.owner != owner) continue;
    const bool keeps =
        kept.size() < retention || std::ranges::count(kept, each.key, &BackupName::key) == 0;
    (keeps ? kept : expired).push_back(each);
  }
  return expired;
}

Result<BackupChoice> choose_backup(std::span<const BackupName> backups,
                                   std::span<const uint32_t> keys,
                                   std::string_view series_url) {
  if (backups.empty()) return fail(Code::kNotFound, join({"there is no backup in ", series_url}));
  std::vector<BackupName> found;
  for (size_t i = backups.size(); i-- > 0;) {
    const BackupName& each = backups[i];
    if (std::ranges::count(keys, each.key) == 0 ||
        std::ranges::count(found, each.owner, &BackupName::owner) != 0)
      continue;
    if (found.empty() &&
        std::ranges::count(backups.subspan(i + 1), each.owner, &BackupName::owner) != 0)
      return fail(
          Code::kConflict,
          join({"the newest backup needs a newer secrets.key; without it, name this older backup: ",
                series_url, each.text()}));
    found.push_back(each);
  }
  if (found.empty())
    return fail(Code::kConflict, join({"cannot decrypt any backup in ", series_url,
                                       ": give the cluster's secrets.key with --secrets-key"}));
  const BackupName newest = found.front();
  found.erase(found.begin());
  return BackupChoice{newest, std::move(found)};
}

}  // namespace coracle::cluster
