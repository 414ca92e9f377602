// SPDX-License-Identifier: GPL-2.0-or-later
// The files of scheduled backups: <backup-dir>/<node>-<number>-<time>.backup.
//
// Only the number orders them, so a wrong clock never makes retention delete the newest ones. A
// backup is deleted only after a newer one is complete. Files with other names are left alone, so
// several servers can share a directory.
//
// Backups that an event causes form series of their own, <node>_<event>-<number>-<time>.backup, so
// that they and the scheduled ones never push each other out.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "config/config.h"
#include "port/disk.h"

namespace coracle::control {

inline constexpr const char* kPartialSuffix = ".part";  // of a backup that is being written

Result<> check_backup_options(const Config& config);

// Holds no state that changes, so a job queue may use a copy.
class BackupSchedule {
 public:
  struct Written {
    std::string path;
    uint64_t bytes = 0;
    Wall time;
  };

  // Nothing if scheduled backups are off. `cluster_interval` applies without a backup-interval.
  static std::optional<BackupSchedule> of(const Config& config,
                                          const std::string& node_name,
                                          std::string_view cluster_interval = {});

  static BackupSchedule after_revocations(const Config& config, const std::string& node_name);
  static BackupSchedule before_upgrades(const Config& config, const std::string& node_name);
  bool is_periodic() const { return interval_.ns > 0; }

  // After a backup of this size. Only the default interval grows with it, to limit flash wear.
  Duration interval(uint64_t bytes = 0) const;
  // The last backup, if it is readable and of `cluster`.
  std::optional<Written> newest(port::Disk& disk, uint64_t cluster) const;
  Duration least_delay() const;  // of the first backup
  // From the start of the server to its first backup.
  Duration first_delay(port::Disk& disk, Wall now) const;
  // The path for the next backup. An error if a file of that size would nearly fill the disk.
  Result<std::string> prepare(port::Disk& disk, Wall now, uint64_t bytes) const;
  // Only backups of `cluster`: a reflashed server must not delete those of the cluster that it
  // lost.
  Result<> prune(port::Disk& disk, uint64_t cluster) const;

 private:
  BackupSchedule(const Config& config, std::string prefix, size_t retention);

  struct Entry {
    uint64_t number = 0;
    std::string path;
  };
  Result<std::vector<Entry>> list(port::Disk& disk, std::string_view suffix) const;  // oldest first

  std::string directory_;
  std::string prefix_;
  Duration interval_;
  bool is_default_ = false;
  bool leaves_reserve_ = true;  // of free space
  size_t retention_ = 0;
};

}  // namespace coracle::control
