// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/offsite/backup_download.h"

#include <utility>

#include "base/bytes.h"
#include "cluster/offsite/backup_name.h"
#include "cluster/offsite/s3_options.h"
#include "cluster/recovery/restore.h"

namespace coracle::cluster {

namespace {

// The series and the name at the end of BUCKET/KEY. Empty if that is a folder.
std::string backup_path_in(std::string_view location) {
  const std::vector<std::string_view> words = split(location, '/');
  const size_t count = words.size();
  if (count < 3 || !BackupName::parse(words.back())) return {};
  if (count >= 5 && words[count - 4] == "claims")
    return claim_series(words[count - 3], words[count - 2]).append(words.back());
  return join({words[count - 2], "/", words.back()});
}

Result<std::string> find_newest_backup(http::S3Client& client,
                                       const store::Vault& vault,
                                       std::string_view series,
                                       std::string& notes) {
  const std::string url = client.location().url_of(series);
  const std::vector<BackupName> backups = parse_backup_names(TRY(client.list(series)));
  const BackupChoice choice = TRY(choose_backup(backups, vault.key_ids(), url));
  for (const BackupName& other : choice.others)
    notes += join({"of an earlier cluster or claim: ", url, other.text(), "\n"});
  // After a recovery, a claim may have been exported before it got its data back.
  if (series != kStateSeries && !notes.empty())
    return fail(Code::kConflict, join({"the claim or its cluster was created again, so the newest "
                                       "backup may be empty; name one of these:\n",
                                       notes, "the newest: ", url, choice.newest.text()}));
  if (choice.newest != backups.back())
    notes += join({"newer, but encrypted with another key: ", url, backups.back().text(), "\n"});
  return join({series, choice.newest.text()});
}

}  // namespace

BackupDownload::BackupDownload(Host host, http::S3Location location)
    : queue(host.queues().create_interruptible("backup-download")),
      client(std::move(location), queue->context(), host.disk(), host.clock().trusted()) {}

Result<std::unique_ptr<BackupDownload>> open_backup_download(Host host,
                                                             const Config& config,
                                                             std::string_view url,
                                                             std::string_view series) {
  url.remove_prefix(kS3Scheme.size());
  std::string path = backup_path_in(url);
  url.remove_suffix(path.size());
  const std::string_view bucket = url.substr(0, url.find('/'));
  S3Values values = TRY(s3_values_of(config, host.disk()));
  values["etcd-s3-bucket"] = bucket;
  values["etcd-s3-folder"] = url.substr(bucket.size());
  S3Target target = TRY(parse_s3_target(std::move(values)));
  const store::Vault vault = TRY(load_backup_keys(host, config));
  auto download = std::make_unique<BackupDownload>(host, std::move(target.location));
  if (path.empty())
    path = TRY(find_newest_backup(download->client, vault, series, download->notes));
  TRY(download->reader.open(path, vault));
  download->url = download->client.location().url_of(path);
  download->is_state = path.starts_with(kStateSeries);
  return download;
}

}  // namespace coracle::cluster
