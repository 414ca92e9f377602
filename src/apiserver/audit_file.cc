// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/audit_file.h"

#include <utility>

#include "base/log.h"
#include "base/metrics.h"

namespace coracle::apiserver {
namespace {

constexpr Duration kDelayMax = seconds(30);
constexpr size_t kBatchBytes = 64 * 1024;  // written at once when so much has come together
constexpr size_t kGatheredBytesMax = 256 * 1024;

constinit metrics::Family dropped_events({metrics::Endpoint::kServer, metrics::Type::kCounter,
                                          "apiserver_audit_error_total",
                                          "Events that were dropped because the disk hung."});

// True if the file was rotated.
Result<bool> write_lines(port::Disk& disk,
                         const std::string& path,
                         size_t bytes_max,
                         const std::string& lines) {
  const Result<port::FileStat> now = disk.stat(path);
  const bool rotates = now && now->size + lines.size() > bytes_max;
  if (rotates) TRY(disk.rename(path, path + ".1"));
  const auto file = TRY(disk.open(path, port::OpenMode::kAppend));
  TRY(file->append(lines));
  return rotates;
}

}  // namespace

AuditFile::AuditFile(
    port::Clock& clock, port::Disk& disk, port::JobQueue& queue, std::string path, size_t bytes)
    : clock_(clock),
      disk_(disk),
      queue_(queue),
      timer_(clock.timer(*this)),
      path_(std::move(path)),
      file_bytes_max_(bytes / 2) {}

void AuditFile::append(std::string_view line) {
  if (gathered_.size() + line.size() > kGatheredBytesMax) {
    ++dropped_;
    return dropped_events.add();
  }
  gathered_ += line;
  if (gathered_.size() >= kBatchBytes && !writes_.is_pending()) return flush();
  if (!timer_->armed()) timer_->arm(clock_.now() + kDelayMax);
}

// Batches must not pile up behind a disk that hangs.
void AuditFile::on_alarm(port::Timer&) {
  if (!writes_.is_pending()) flush();
}

void AuditFile::flush() {
  timer_->disarm();
  if (gathered_.empty()) return;
  if (dropped_ > 0)
    LOG(kWarn, "apiserver: audit events dropped", kv("count", std::exchange(dropped_, 0)));
  queue_.submit(writes_, port::make_job(
                             port::IfCancelled::kRun,
                             [disk = &disk_, path = path_, bytes_max = file_bytes_max_,
                              lines = std::exchange(gathered_, {})] {
                               return write_lines(*disk, path, bytes_max, lines);
                             },
                             [this](const Result<bool>& outcome) { on_written(outcome); }));
}

void AuditFile::on_written(const Result<bool>& has_rotated) {
  if (!has_rotated)
    LOG(kError, "apiserver: cannot write the audit log", kv("error", has_rotated.error().message));
  if (has_rotated && *has_rotated) ++rotations_;
  if (gathered_.size() >= kBatchBytes || !timer_->armed()) flush();
}

}  // namespace coracle::apiserver
