// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/audit_log.h"

#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "port/jobs.h"

namespace coracle::daemon {

namespace {
constexpr Duration kDelayMax = seconds(30);
constexpr size_t kBatchBytes = 64 * 1024;  // written at once when so much has come together
constexpr size_t kGatheredBytesMax = 256 * 1024;
}  // namespace

class AuditLog::Write final : public port::Job {
 public:
  Write(port::Disk& disk, std::string path, size_t bytes_max, std::string lines)
      : disk_(disk),
        path_(std::move(path)),
        bytes_max_(bytes_max),
        lines_(std::move(lines)) {}

  void run() override { written_ = write(); }
  void done() override {
    if (!written_)
      LOG(kError, "daemon: cannot write the audit log", kv("error", written_.error().message));
  }

 private:
  Result<> write() {
    const Result<port::FileStat> now = disk_.stat(path_);
    if (now && now->size + lines_.size() > bytes_max_) TRY(disk_.rename(path_, path_ + ".1"));
    const auto file = TRY(disk_.open(path_, port::OpenMode::kAppend));
    return file->append(lines_);
  }

  port::Disk& disk_;
  const std::string path_;
  const size_t bytes_max_;
  const std::string lines_;
  Result<> written_;
};

AuditLog::AuditLog(
    port::Clock& clock, port::Disk& disk, port::JobQueue& lane, std::string path, size_t bytes)
    : disk_(disk),
      lane_(lane),
      clock_(clock),
      timer_(clock.timer(*this)),
      path_(std::move(path)),
      bytes_max_(bytes / 2) {}

void AuditLog::on_audit(std::string_view line) {
  if (gathered_.size() + line.size() > kGatheredBytesMax) {
    ++dropped_;
    return;
  }
  gathered_ += line;
  if (gathered_.size() >= kBatchBytes && lane_.waiting() == 0) return flush();
  if (!timer_->armed()) timer_->arm(clock_.now() + kDelayMax);
}

void AuditLog::flush() {
  timer_->disarm();
  if (gathered_.empty()) return;
  if (dropped_ > 0) {
    LOG(kWarn, "daemon: audit events dropped", kv("count", dropped_));
    dropped_ = 0;
  }
  lane_.submit(
      std::make_unique<Write>(disk_, path_, bytes_max_, std::exchange(gathered_, std::string())));
}

}  // namespace coracle::daemon
