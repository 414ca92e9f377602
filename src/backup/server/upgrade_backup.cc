// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/server/upgrade_backup.h"

#include "backup/server/backup_schedule.h"
#include "cluster/cluster_files.h"
#include "store/backup/backup.h"

namespace coracle::control {

namespace {

Result<> write_backup_file(port::Disk& disk,
                           store::SnapshotSource& source,
                           const std::string& path) {
  const std::string partial = path + kPartialSuffix;
  {
    const auto file = TRY(disk.open(partial, port::OpenMode::kTruncate, 0600));
    for (std::string chunk; TRY(source.next(chunk));)
      TRY(file->append(chunk));
    TRY(file->sync());
  }
  TRY(disk.rename(partial, path));
  return disk.sync_directory(path.substr(0, path.rfind('/')));
}

}  // namespace

Result<std::string> take_upgrade_backup(cluster::Host host,
                                        const Config& config,
                                        const std::string& node_name,
                                        store::Store& store,
                                        const store::Vault& vault) {
  port::Disk& disk = host.disk();
  const auto write_to = [&](const std::string& backup_dir) -> Result<std::string> {
    Config place = config;
    place.backup_dir = backup_dir;
    const BackupSchedule series = BackupSchedule::before_upgrades(place, node_name);
    const std::string path =
        TRY(series.prepare(disk, host.clock().wall(), store.figures().database_bytes));
    const auto source =
        TRY(cluster::open_backup(store, vault, cluster::read_cluster_files(disk, config)));
    if (Result<> written = write_backup_file(disk, *source, path); !written) {
      static_cast<void>(disk.remove(path + kPartialSuffix));
      return std::move(written).error();
    }
    static_cast<void>(series.prune(disk, store.membership().cluster()));
    // Earlier releases kept a copy of the state there, with its key.
    static_cast<void>(disk.remove_tree(config.data_dir + "/rollback"));
    return path;
  };
  Result<std::string> path = write_to({});
  return path || config.backup_dir.empty() ? std::move(path) : write_to(config.backup_dir);
}

}  // namespace coracle::control
