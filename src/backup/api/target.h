// SPDX-License-Identifier: GPL-2.0-or-later
// Where backups go and how many are kept, as the cluster's settings say.
#pragma once

#include "backup/api/backup.h"
#include "backup/api/s3_target.h"
#include "cluster/settings/settings.h"

namespace coracle::backup {

// A folder of a bucket, or a directory of one server.
struct Target {
  S3Values s3 = {};
  std::string directory = {};
  std::string server = {};  // that writes it
  uint64_t bytes_per_second = 0;
  Retention retention = {};
  bool is_written_here = false;

  // For the commands on a server. The text holds the credentials.
  std::string json() const;
  static Result<Target> from_json(std::string_view text);
};

// The cluster settings that concern backups. They need no other object.
struct BackupSettings {
  std::string secret;
  std::string directory;
  std::string server;
  Duration interval;
  std::optional<size_t> keep_last;
  Retention retention;  // without `last`
  uint64_t bytes_per_second = 0;

  bool is_on() const { return !secret.empty() || !directory.empty(); }
  friend bool operator==(const BackupSettings&, const BackupSettings&) = default;

  static Result<BackupSettings> parse(const cluster::SettingValues& values);
};

// `default_keep_last` is for a directory.
Result<Target> read_target(const api::State& state,
                           const BackupSettings& settings,
                           size_t default_keep_last);

struct StoreContext {
  port::Disk& disk;
  port::JobContext& job;
  Wall now;
  std::string data_directory;  // empty: a directory need not be on a disk of its own
};

Result<std::unique_ptr<ObjectStore>> open_store(const Target& target,
                                                const StoreContext& context);  // It blocks.

std::string cache_directory(const std::string& data_directory);

}  // namespace coracle::backup
