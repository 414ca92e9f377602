// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/target.h"

#include "api/quantity.h"
#include "archive/ancestors.h"
#include "backup/api/mounts.h"
#include "backup/repository/directory_store.h"
#include "cluster/tokens/bootstrap_token.h"

namespace coracle::backup {
namespace {

constexpr size_t kDefaultKeepDaily = 7;
constexpr size_t kDefaultKeepWeekly = 4;
constexpr int64_t kRateMin = 1000;

std::string_view setting(const cluster::SettingValues& values, const char* name) {
  const auto found = values.find(name);
  return found == values.end() || found->second.empty() ? std::string_view()
                                                        : found->second.front();
}

Error invalid_setting(const char* name, std::string_view value, std::string_view expected) {
  return fail(Code::kBadRequest,
              join({name, ": invalid value \"", value, "\": expected ", expected}));
}

Result<std::optional<size_t>> count_setting(const cluster::SettingValues& values,
                                            const char* name) {
  const std::string_view text = setting(values, name);
  if (text.empty()) return std::optional<size_t>();
  const uint64_t count = parse_unsigned(text).value_or(UINT64_MAX);
  if (count > kKeptBackupsMax) return invalid_setting(name, text, "a number from 0 to 10000");
  return std::optional(static_cast<size_t>(count));
}

}  // namespace

std::string Target::json() const {
  json::Tree tree;
  const json::Node root = tree.make_object();
  for (const auto& [key, value] : s3)
    root.object("s3").set(key, value);
  root.set("directory", directory);
  root.set("server", server);
  root.set("bytesPerSecond", static_cast<int64_t>(bytes_per_second));
  root.set("isWrittenHere", is_written_here);
  return json::write(root);
}

Result<Target> Target::from_json(std::string_view text) {
  json::Tree tree;
  const json::Node root = TRY(tree.parse(text));
  Target target{{},
                std::string(root["directory"].string()),
                std::string(root["server"].string()),
                static_cast<uint64_t>(root["bytesPerSecond"].integer())};
  target.is_written_here = root["isWrittenHere"].boolean();
  for (const json::Node value : root["s3"])
    target.s3.emplace(value.key(), value.string());
  return target;
}

Result<BackupSettings> BackupSettings::parse(const cluster::SettingValues& values) {
  BackupSettings settings;
  settings.secret = setting(values, cluster::kS3ConfigSecret);
  const auto interval = cluster::parse_ttl(setting(values, cluster::kClusterBackupInterval));
  settings.interval = interval ? interval->value_or(Duration()) : cluster::kDefaultBackupInterval;
  if (const std::string_view place = setting(values, cluster::kBackupRepository);
      !place.empty() && place != "none") {
    const size_t colon = place.find(":/");
    if (colon == 0 || colon == std::string_view::npos || place.substr(colon).starts_with("://"))
      return invalid_setting(cluster::kBackupRepository, place,
                             "/DIRECTORY, SERVER:/DIRECTORY or none; for a bucket, use etcd-s3");
    settings.server = place.substr(0, colon);
    settings.directory = place.substr(colon + 1);
  }
  settings.keep_last = TRY(count_setting(values, cluster::kBackupKeepLast));
  settings.retention.daily =
      TRY(count_setting(values, cluster::kBackupKeepDaily)).value_or(kDefaultKeepDaily);
  settings.retention.weekly =
      TRY(count_setting(values, cluster::kBackupKeepWeekly)).value_or(kDefaultKeepWeekly);
  if (const std::string_view rate = setting(values, cluster::kBackupRateLimit);
      !rate.empty() && rate != "0") {
    const int64_t bytes = api::quantity_value(rate).value_or(0);
    if (bytes < kRateMin)
      return invalid_setting(cluster::kBackupRateLimit, rate,
                             "bytes a second, such as 100k or 2M, at least 1k; or 0 for no limit");
    settings.bytes_per_second = static_cast<uint64_t>(bytes);
  }
  return settings;
}

Result<Target> read_target(const api::State& state,
                           const BackupSettings& settings,
                           size_t default_keep_last) {
  if (!settings.is_on())
    return fail(
        Code::kNotFound,
        "this cluster has no place for backups: set etcd-s3 or backup-repository on a server");
  Target target{.bytes_per_second = settings.bytes_per_second, .retention = settings.retention};
  if (settings.secret.empty()) {
    target.directory = settings.directory;
  } else {
    target.s3 = TRY(read_s3_secret(state, settings.secret));
    default_keep_last =
        TRY(parse_s3_target(target.s3).with("Secret kube-system/" + settings.secret)).retention;
  }
  target.retention.last = settings.keep_last.value_or(default_keep_last);
  return target;
}

Result<std::unique_ptr<ObjectStore>> open_store(const Target& target, const StoreContext& context) {
  const RateLimit rate(context.job, target.bytes_per_second);
  if (target.directory.empty()) {
    S3Location location = TRY(parse_s3_target(target.s3)).location;
    return std::unique_ptr<ObjectStore>(std::make_unique<S3Store>(std::move(location), context.job,
                                                                  context.disk, context.now, rate));
  }
  // An open directory keeps its disk mounted, so the check comes second.
  Result<std::unique_ptr<port::Tree>> tree = context.disk.tree(target.directory);
  if (!context.data_directory.empty()) {
    TRY(check_disk_is_mounted(context.disk, target.directory, context.data_directory));
    TRY(check_disk_is_still_mounted(context.disk, target.directory,
                                    join({context.data_directory, node::kBackupMountRecord})));
  }
  std::unique_ptr<port::Tree> opened = TRY(std::move(tree));
  return std::unique_ptr<ObjectStore>(std::make_unique<DirectoryStore>(
      context.disk, std::move(opened), target.directory, context.job, context.now, rate));
}

std::string cache_directory(const std::string& data_directory) {
  return data_directory + "/backup-cache";
}

}  // namespace coracle::backup
