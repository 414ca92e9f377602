// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/disk/disk_monitor.h"

#include <utility>

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "node/disk/start_reserve.h"

namespace coracle::node {

namespace {

constexpr Duration kOpenStallsAfter = seconds(2);
constexpr Duration kDiskHangsAfter = seconds(20);  // healthy SD cards stall for several seconds
constexpr const char* kProbeFile = "/disk-probe";

NodeProblem read_only_problem(const std::string& directory) {
  return {std::string(kDataDiskReadOnly),
          join({"the data directory ", directory, " is read-only"})};
}

}  // namespace

// After an error, ext4 refuses writes without showing the flag.
bool is_read_only(port::Disk& disk, const std::string& data_directory) {
  const Result<port::Space> space = disk.space(data_directory);
  if (space && space->read_only) return true;
  const auto file = disk.open(data_directory + kProbeFile, port::OpenMode::kCreate);
  return !file && has_reason(file.error(), kReadOnlyFileSystem);
}

NodeProblem hanging_disk_problem(const std::string& data_directory) {
  return {"DataDiskHanging", join({"the disk of the data directory ", data_directory,
                                   " hangs: no response for 20 s"})};
}

class DiskMonitor::ProbeJob final : public port::Job {
 public:
  explicit ProbeJob(DiskMonitor& owner)
      : owner_(owner),
        disk_(owner.disk_),
        directory_(owner.directory_),
        step_(owner.step_) {}

  void run() override {
    const Result<port::Space> space = disk_.space(directory_);
    is_read_only_ = space && space->read_only;
    // Like any change, this waits for a frozen file system. The open alone does not.
    static_cast<void>(disk_.remove(directory_ + "/disk-probe.absent"));
    const auto file = disk_.open(directory_ + kProbeFile, port::OpenMode::kCreate);
    if (!file) outcome_ = file.error();
    if (!file || step_ == Step::kOpen) return;
    outcome_ = (*file)->sync();
    if (outcome_) fill_start_reserve(disk_, directory_);
  }

 private:
  void done() override { owner_.on_probed(outcome_, is_read_only_); }

  DiskMonitor& owner_;
  port::Disk& disk_;
  const std::string directory_;
  const Step step_;
  Result<> outcome_;
  bool is_read_only_ = false;
};

DiskMonitor::DiskMonitor(port::Clock& clock,
                         port::Disk& disk,
                         port::JobQueues& queues,
                         std::string directory,
                         DiskMonitorListener& listener)
    : clock_(clock),
      disk_(disk),
      directory_(std::move(directory)),
      listener_(listener),
      timer_(clock.timer(*this)),
      job_queue_(queues.create("disk-probe", port::Priority::kNormal)) {}

void DiskMonitor::check_at_start() {
  if (is_read_only(disk_, directory_)) report(read_only_problem(directory_));
}

void DiskMonitor::probe() {
  if (jobs_.is_pending()) return;
  is_sync_due_ = !is_sync_due_ || !problem_.message.empty();
  submit(Step::kOpen);
}

void DiskMonitor::submit(Step step) {
  step_ = step;
  step_began_ = clock_.now();
  timer_->arm(step_began_ + (step == Step::kOpen ? kOpenStallsAfter : kDiskHangsAfter));
  job_queue_->submit(jobs_, std::make_unique<ProbeJob>(*this));
}

// A lack of space or of descriptors is no fault of the disk.
void DiskMonitor::on_probed(const Result<>& outcome, bool is_read_only) {
  timer_->disarm();
  if (std::exchange(blocks_callers_, false)) listener_.on_data_disk_changed();
  const Error error = outcome ? Error() : outcome.error();
  if (is_read_only || has_reason(error, kReadOnlyFileSystem))
    report(read_only_problem(directory_));
  else if (has_reason(error, kInputOutputError) || error.code == Code::kNotFound)
    report({"DataDiskFailed", join({"the data disk has failed: ", error.message})});
  else if (outcome && step_ == Step::kOpen && is_sync_due_)
    return submit(Step::kSync);
  else
    report({});
  listener_.on_data_disk_probed();
}

void DiskMonitor::on_alarm(port::Timer&) {
  blocks_callers_ = step_ == Step::kOpen;
  if (clock_.now() < step_began_ + kDiskHangsAfter)
    return timer_->arm(step_began_ + kDiskHangsAfter);
  report(hanging_disk_problem(directory_));
}

void DiskMonitor::report(NodeProblem problem) {
  if (problem.reason == problem_.reason) return;
  problem_ = std::move(problem);
  if (problem_.message.empty())
    LOG(kInfo, "node: the data disk works again");
  else
    LOG(kError, "node: not ready; running Pods go on", kv("error", problem_.message));
  listener_.on_data_disk_changed();
}

}  // namespace coracle::node
