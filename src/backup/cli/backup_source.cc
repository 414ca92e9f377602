// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/cli/backup_source.h"

#include "backup/api/s3_options.h"
#include "backup/controller/backup_controller.h"
#include "backup/parts/backup_name.h"
#include "backup/restore/restore.h"
#include "config/environment.h"
#include "config/option_values.h"
#include "control/control.h"

namespace coracle::cli {
namespace {

constexpr std::string_view kS3Scheme = "s3://";

bool is_repository_name(std::string_view name) {
  return name.starts_with(backup::kRepositoryPrefix) &&
         backup::is_backup_id(name.substr(backup::kRepositoryPrefix.size()));
}

struct Location {
  std::string folder;
  std::string backup;  // its path in the folder, or empty
};

Location split_location(std::string_view text) {
  while (text.size() > 1 && text.ends_with('/'))
    text.remove_suffix(1);
  const std::vector<std::string_view> words = split(text, '/');
  const auto from_end = [&](size_t count) {
    return count <= words.size() ? words[words.size() - count] : std::string_view();
  };
  size_t named = 0;  // the number of words behind the folder
  if (backup::BackupName::parse(from_end(1)))
    named = from_end(4) == "claims" ? 4 : from_end(2) == backup::kStateSeries ? 2 : 0;
  else if (is_repository_name(from_end(3)) && from_end(2) == "snapshots")
    named = 3;
  else if (is_repository_name(from_end(1)))
    named = 1;
  if (named == 0) return {std::string(text), {}};
  const auto start = static_cast<size_t>(from_end(named).data() - text.data());
  return {start == 0 ? "." : std::string(text.substr(0, start)),
          named > 1 ? std::string(text.substr(start)) : ""};
}

// Commands that the API runs get a server's options without their secrets.
Result<backup::S3Values> s3_credentials(port_linux::Machine& machine, const Config& config) {
  backup::S3Values own = TRY(backup::s3_values_of(config, machine.disk()));
  Result<backup::Target> cluster = cluster_target(machine, config);
  if ((!cluster || cluster->s3.empty()) && own["etcd-s3-access-key"].empty())
    return fail(Code::kBadRequest,
                "no credentials for the bucket: give etcd-s3-access-key and etcd-s3-secret-key, or "
                "AWS's environment variables. "
                "To restore a claim with them, run the command on a server");
  if (!cluster || cluster->s3.empty()) return own;
  const auto differs = [&](const char* key) {
    return !own[key].empty() && own[key] != trim(cluster->s3[key]);
  };
  const bool is_hidden = own["etcd-s3-secret-key"] == kHiddenValue;
  if (is_hidden || (!differs("etcd-s3-endpoint") && !differs("etcd-s3-access-key")))
    return std::move(cluster->s3);
  return own;
}

std::string scratch_directory(port::Disk& disk, const Config& config) {
  if (disk.open_temporary(config.data_dir)) return config.data_dir;
  const std::string given = environment_variable("TMPDIR");
  return given.empty() ? "/tmp" : given;
}

}  // namespace

bool is_s3_url(std::string_view text) {
  return text.starts_with(kS3Scheme);
}

bool is_backup_location(port::Disk& disk, const std::string& text) {
  if (is_s3_url(text)) return true;
  const Result<port::FileStat> found = disk.stat(text);
  return found &&
         (found->type == port::FileType::kDirectory || !split_location(text).backup.empty());
}

bool names_backup_of_cluster(std::string_view operand) {
  return operand == "latest" || backup::is_backup_id(operand);
}

Result<backup::Target> cluster_target(port_linux::Machine& machine, const Config& config) {
  return backup::Target::from_json(TRY(control::ask_daemon(
      machine, control::control_path(config.run_dir), {std::string(backup::kTargetCommand)})));
}

Result<std::unique_ptr<BackupSource>> BackupSource::open(port_linux::Machine& machine,
                                                         const Config& config,
                                                         const std::string& location) {
  Location place = split_location(location);
  backup::Target target;
  if (is_s3_url(location)) {
    const std::string path = place.folder.substr(std::min(kS3Scheme.size(), place.folder.size()));
    const std::string bucket = path.substr(0, path.find('/'));
    target.s3 = TRY(s3_credentials(machine, config));
    target.s3["etcd-s3-bucket"] = bucket;
    target.s3["etcd-s3-folder"] = path.substr(bucket.size());
  } else {
    target.directory = place.folder;
  }
  std::unique_ptr<BackupSource> source = TRY(open(machine, config, target, Cache::kBypass));
  const Result<bool> is_repository =
      source->catalog().backups().empty() ? source->store_->exists("config") : false;
  if (is_repository && *is_repository)
    return fail(
        Code::kBadRequest,
        join({location, " is a restic repository that was renamed; its name must be ",
              source->catalog().current().repository.key().folder_name(), " for the newest key"}));
  source->named_ = std::move(place.backup);
  return source;
}

Result<std::unique_ptr<BackupSource>> BackupSource::open(port_linux::Machine& machine,
                                                         const Config& config,
                                                         const backup::Target& target,
                                                         Cache cache) {
  port::Disk& disk = machine.disk();
  auto source = std::make_unique<BackupSource>();
  source->queue_ = machine.queues().create_interruptible("backup-download");
  port::JobContext& job = source->queue_->context();
  source->store_ = TRY(backup::open_store(target, {disk, job, machine.clock().trusted(),
                                                   target.is_written_here ? config.data_dir : ""}));
  source->vault_ = TRY(cluster::load_backup_keys(machine, config));
  if (!source->vault_.newest_key_id())
    return fail(Code::kConflict, join({"cannot decrypt ", source->store_->url_of({}),
                                       ": give the cluster's secrets.key with --secrets-key"}));
  source->context_.emplace(backup::RepositoryContext{
      *source->store_,
      job,
      {disk, scratch_directory(disk, config)},
      cache == Cache::kUse ? backup::cache_directory(config.data_dir) : ""});
  TRY(source->catalog_.emplace(*source->context_, source->vault_).load());
  return source;
}

Result<backup::Backup> BackupSource::choose(std::string_view id, std::string_view series) {
  if (id.empty()) id = named_;
  if (id.empty()) return catalog_->find_default(series);
  if (id != named_ && !backup::is_backup_id(id))
    return fail(
        Code::kBadRequest,
        join({"invalid ID \"", id, "\": `coracle backup list` shows the IDs of the backups"}));
  if (Result<backup::Backup> found = catalog_->find(id)) return found;
  TRY(catalog_->load_all_parts());
  return catalog_->find(id);
}

}  // namespace coracle::cli
