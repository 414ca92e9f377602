// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/offsite/series_upload.h"

#include <algorithm>
#include <utility>

namespace coracle::cluster {

namespace {

constexpr Duration kServerClockJitter = minutes(1);

Result<std::vector<BackupName>> list_backup_names(http::S3Client& client,
                                                  std::string_view directory) {
  return parse_backup_names(TRY(client.list(directory)));
}

// A head goes before its parts, so an interruption leaves only parts, as that of an upload does.
Result<> prune_series(http::S3Client& client,
                      const SeriesPolicy& policy,
                      size_t retention,
                      std::vector<BackupName>& backups) {
  for (const BackupName& name : expired_backups(backups, policy.owner, retention)) {
    TRY(client.remove(policy.series + name.text()));
    std::erase(backups, name);
  }
  const std::vector<BackupName> with_parts =
      TRY(list_backup_names(client, backup_parts_path(policy.series)));
  for (const BackupName& name : with_parts) {
    if (name.owner == policy.owner && std::ranges::count(backups, name) == 0)
      TRY(remove_backup_parts(client, policy.series + name.text()));
  }
  return {};
}

Result<> upload_backup(http::S3Client& client,
                       const std::string& series,
                       BackupName& name,
                       UploadContent& content,
                       port::Random& random) {
  if (!BackupName::parse(name.text()))
    return fail(Code::kConflict, "the backup numbers are used up; change etcd-s3-folder");
  BackupKey key = TRY(content.begin(name));
  BackupWriter writer(client, series + name.text(), std::move(key), random);
  while (true) {
    const std::string chunk = TRY(content.read());
    if (chunk.empty()) return writer.finish();
    TRY(writer.write(chunk));
  }
}

}  // namespace

Result<SeriesStatus> update_series(http::S3Client& client,
                                   const SeriesPolicy& policy,
                                   UploadContent& content,
                                   port::Random& random) {
  std::vector<BackupName> backups = TRY(list_backup_names(client, policy.series));
  // This frees the room of failed attempts first. Its failure must not prevent a backup.
  // One more is kept, as an attempt may have left a head that it could not verify.
  Result<> pruned = prune_series(client, policy, policy.retention + 1, backups);
  BackupName newest;
  for (const BackupName& each : backups) {
    if (each.owner == policy.owner) newest = each;
  }
  const Wall now = client.server_time();
  // The age of a backup from the future is unknown.
  const bool is_due = newest.number == 0 || now - newest.time >= policy.interval ||
                      newest.time > now + kServerClockJitter;
  if (is_due) {
    newest = {.number = backups.empty() ? 1 : backups.back().number + 1,
              .time = unix_time(now.seconds()),
              .owner = policy.owner,
              .random = static_cast<uint32_t>(random.next())};
    TRY(upload_backup(client, policy.series, newest, content, random));
    backups.push_back(newest);
    pruned = prune_series(client, policy, policy.retention, backups);
  }
  TRY(std::move(pruned).with("the newest backup is complete, but old ones were not removed"));
  const Duration age = std::clamp(client.server_time() - newest.time, Duration{}, policy.interval);
  return SeriesStatus{client.location().url_of(policy.series + newest.text()), newest.time, is_due,
                      policy.interval - age};
}

}  // namespace coracle::cluster
