// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/rollback_copy.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/join/server_join.h"
#include "store/backup/backup.h"

namespace coracle::cluster {

namespace {

constexpr Duration kCopyKept = minutes(30 * 24 * 60);
constexpr uint64_t kBytesLeftFree = uint64_t{16} << 20;
constexpr std::string_view kExpiryFile = "/expiry";  // by ClusterTime::run_clock()

// The new store is built aside, and can be built again after a power cut at any line.
constexpr std::string_view kRestoreScript = R"sh(# All later changes to the cluster are lost.
# Stop Coracle first, on every server. Afterwards start release 0.1.0 on this one, and join the
# others to it again. Options are passed on to `coracle restore`; CORACLE names the program.
set -eu
cd "$(dirname "$0")"
rm -rf new
mkdir -p new/pki
[ ! -e secrets.key ] || cp -p secrets.key new/pki/
"${CORACLE:-coracle}" restore state.backup --data-dir "$PWD/new" "$@" > /dev/null
aside=store.before-rollback
while [ -e "../$aside" ]; do aside=$aside.new; done
if [ -e ../store ]; then
  [ ! -e ../pki/secrets.key ] || cp -p ../pki/secrets.key ../store/
  mv ../store "../$aside"
  echo "The replaced store is kept as $aside in the data directory."
fi
[ ! -e secrets.key ] || cp -p secrets.key ../pki/
rm -f ../format.json ../member.json
sync
mv new/store ../store
rm -rf new
sync
echo "Restored. Start the server."
)sh";

Result<> write_backup(store::Store& store, port::Disk& disk, const std::string& path) {
  const auto source = TRY(store::in_first_format(TRY(store.backup())));
  const auto file = TRY(disk.open(path, port::OpenMode::kCreate));
  for (std::string chunk; TRY(source->next(chunk)); chunk.clear())
    TRY(file->append(chunk));
  return file->sync();
}

}  // namespace

RollbackCopy::RollbackCopy(std::string data_dir,
                           port::Clock& clock,
                           port::Disk& disk,
                           port::JobQueue& job_queue,
                           const ClusterTime& time)
    : data_dir_(std::move(data_dir)),
      directory_(data_dir_ + "/rollback"),
      clock_(clock),
      disk_(disk),
      job_queue_(job_queue),
      time_(time),
      timer_(clock.timer(*this)) {}

void RollbackCopy::start(DataFormat found, store::Store& store) {
  if (found == DataFormat::kOlder) {
    if (const Result<> written = write(store); written)
      LOG(kInfo, "cluster: kept the state for a roll-back to release 0.1.0",
          kv("path", directory_));
    else
      LOG(kWarn, "cluster: cannot keep the state for a roll-back to release 0.1.0",
          kv("error", written.error().message));
    static_cast<void>(disk_.remove_tree(directory_ + ".new"));
  }
  if (found != DataFormat::kCurrent) record_data_format(disk_, data_dir_);
  if (!disk_.stat(directory_)) return;
  const Result<std::string> text = disk_.read_file(join({directory_, kExpiryFile}));
  const std::optional<Wall> expiry = text ? parse_rfc3339(trim(*text)) : std::nullopt;
  const Duration left = expiry ? *expiry - time_.run_clock() : kCopyKept;
  timer_->arm(clock_.now() + std::min(left, kCopyKept));
}

Result<> RollbackCopy::write(store::Store& store) {
  const uint64_t needed = store.figures().database_bytes + kBytesLeftFree;
  if (TRY(disk_.space(data_dir_)).available < needed)
    return fail(Code::kIo,
                join({data_dir_, " has less than ", std::to_string(needed >> 20), " MiB free"}));
  const std::string staging = directory_ + ".new";
  TRY(disk_.remove_tree(staging));
  TRY(disk_.make_directories(staging, 0700));
  TRY(write_backup(store, disk_, staging + "/state.backup"));
  const Result<std::string> keys = disk_.read_file(data_dir_ + kSecretsKeyFile);
  if (!keys && keys.error().code != Code::kNotFound) return keys.error();
  if (keys) TRY(disk_.replace_file(staging + "/secrets.key", *keys, 0600));
  TRY(disk_.replace_file(staging + "/restore.sh",
                         join({"#!/bin/sh\n# Restores the state of ", rfc3339(clock_.trusted()),
                               ", when this server was upgraded.\n", kRestoreScript}),
                         0700));
  TRY(disk_.replace_file(join({staging, kExpiryFile}),
                         rfc3339(time_.run_clock() + kCopyKept) + "\n", 0600));
  TRY(disk_.remove_tree(directory_));
  TRY(disk_.rename(staging, directory_));
  return disk_.sync_directory(data_dir_);
}

void RollbackCopy::on_alarm(port::Timer&) {
  const auto remove = [&disk = disk_, path = directory_] { return disk.remove_tree(path); };
  job_queue_.submit(
      port::make_job(port::IfCancelled::kRun, remove, [path = directory_](const Result<>& removed) {
        if (removed)
          LOG(kInfo, "cluster: deleted the roll-back copy after 30 days", kv("path", path));
        else
          LOG(kWarn, "cluster: cannot delete the roll-back copy",
              kv("error", removed.error().message));
      }));
}

}  // namespace coracle::cluster
