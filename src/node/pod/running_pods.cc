// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/running_pods.h"

#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/log.h"

namespace coracle::node {

namespace {

constexpr Duration kBatchWindow = milliseconds(200);  // Pods that start together share one sync

}  // namespace

class RunningPods::SyncJob final : public port::Job {
 public:
  SyncJob(RunningPods& owner, std::vector<std::string> directories)
      : owner_(owner),
        disk_(owner.disk_),
        directories_(std::move(directories)),
        batch_(owner.next_batch_) {}

  void run() override {
    for (const std::string& directory : directories_) {
      if (outcome_) outcome_ = disk_.sync_directory(directory);
    }
  }

 private:
  void done() override { owner_.on_synced(batch_, outcome_); }

  RunningPods& owner_;
  port::Disk& disk_;
  const std::vector<std::string> directories_;
  const uint64_t batch_;
  Result<> outcome_;
};

RunningPods::RunningPods(port::Clock& clock,
                         port::Disk& disk,
                         port::JobQueues& queues,
                         std::string data_directory,
                         Callback<> on_removals_durable)
    : clock_(clock),
      disk_(disk),
      file_queue_(queues.queue(port::QueueName::kPodFiles)),
      job_queue_(queues.queue(port::QueueName::kNodeState)),
      data_directory_(std::move(data_directory)),
      on_removals_durable_(std::move(on_removals_durable)),
      timer_(clock.timer(*this)) {}

bool RunningPods::open() {
  const Result<std::vector<std::string>> names = disk_.list(directory());
  if (names) uids_.insert(names->begin(), names->end());
  created_ = !names;
  if (created_) static_cast<void>(disk_.make_directories(directory()));  // add() logs the effect
  return !created_;
}

void RunningPods::add(const std::string& uid) {
  if (!uids_.insert(uid).second) return;
  const auto write = [&disk = disk_, path = join({directory(), "/", uid})] {
    return disk.write_file(path, {}, 0600);
  };
  file_queue_.submit(
      changes_,
      port::make_job(port::IfCancelled::kRun, write, [this, uid](const Result<>& written) {
        if (!written)
          LOG(kError,
              "node: cannot record a running pod; it will not start after a reboot without quorum",
              kv("uid", uid), kv("error", written.error().message));
        sync_soon();
      }));
}

void RunningPods::remove(const std::string& uid) {
  if (uids_.erase(uid) == 0) return;
  removals_[uid] = UINT64_MAX;  // No sync counts before the file is gone.
  const auto unlink = [&disk = disk_, path = join({directory(), "/", uid})] {
    return disk.remove(path);
  };
  file_queue_.submit(
      changes_,
      port::make_job(port::IfCancelled::kRun, unlink, [this, uid](const Result<>& removed) {
        if (!removed)
          LOG(kError, "node: cannot record the termination of a pod", kv("uid", uid),
              kv("error", removed.error().message));
        removals_[uid] = next_batch_;
        dirty_ = true;
        timer_->arm(clock_.now());
      }));
}

void RunningPods::sync_soon() {
  dirty_ = true;
  if (!timer_->armed()) timer_->arm(clock_.now() + kBatchWindow);
}

void RunningPods::on_alarm(port::Timer&) {
  if (jobs_.is_pending()) return;
  if (!std::exchange(dirty_, false)) return;
  std::vector<std::string> directories{directory()};
  if (std::exchange(created_, false)) directories.push_back(data_directory_);
  job_queue_.submit(jobs_, std::make_unique<SyncJob>(*this, std::move(directories)));
  ++next_batch_;
}

// A failed sync is not repeated, and Pods stop all the same.
void RunningPods::on_synced(uint64_t batch, const Result<>& outcome) {
  if (!outcome)
    LOG(kError, "node: cannot sync the list of running pods to disk",
        kv("error", outcome.error().message));
  const size_t durable =
      std::erase_if(removals_, [batch](const auto& removal) { return removal.second <= batch; });
  timer_->arm(clock_.now() + (removals_.empty() ? kBatchWindow : Duration{}));
  if (durable > 0) on_removals_durable_();
}

}  // namespace coracle::node
