// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/run_tracker.h"

#include <algorithm>

#include "api/pod/pod_phase.h"
#include "node/disk/record_file.h"

namespace coracle::node {

namespace {

constexpr Duration kSyncWaitMax = seconds(2);  // a hung disk must not keep a deleted Pod running
constexpr Duration kReportWithin = milliseconds(500);

// False for a Pod that starts all its containers at once and never again. Such a Pod cannot start
// after a reboot, so it is spared the two syncs of RunningPods.
bool may_need_later_start(json::Node pod, const PodRecord& record) {
  if (restart_policy(pod) != RestartPolicy::kNever) return true;
  const auto is_held_up = [](const ContainerState& state) {
    return state.pulling || !state.waiting_reason.empty();
  };
  const auto is_special = [](const ContainerSpec& spec) {
    return spec.init || spec.node["restartPolicy"];
  };
  return std::ranges::any_of(record.containers, is_held_up) ||
         std::ranges::any_of(containers_of(pod), is_special);
}

}  // namespace

// Only a confirmed state adds a Pod: the record of a deleted one may say "Running" after a power
// cut.
void RunTracker::update_entry(json::Node pod) {
  if (record_.gone || record_.failed || record_.phase >= Phase::kStopping || is_deleting(pod) ||
      api::has_ended(pod))
    return running_.remove(record_.uid);
  if (record_.phase != Phase::kNew && node_.is_confirmed && may_need_later_start(pod, record_))
    running_.add(record_.uid);
}

// A Pod stops only when no power cut can bring it back.
bool RunTracker::waits_for_sync() {
  if (!running_.is_removal_pending(record_.uid)) return false;
  const Mono now = context_.now();
  if (!stop_latest_) stop_latest_ = now + kSyncWaitMax;
  if (now >= *stop_latest_) return false;
  context_.wake(*stop_latest_);
  return true;
}

void RunTracker::on_container_started(json::Node pod) {
  if (pod && restart_policy(pod) == RestartPolicy::kNever && !report_by_)
    report_by_ = context_.now() + kReportWithin;
}

// After a power cut, the record or the Pod's status must show that it has run.
void RunTracker::sync_unreported_run(json::Node pod) {
  if (!report_by_) return;
  if (pod["status"]["phase"].string("Pending") != "Pending" || record_.gone)
    return report_by_.reset();
  if (context_.now() < *report_by_) return context_.wake(*report_by_);
  report_by_.reset();
  context_.jobs.then(
      [this] { sync_record_later(node_.ports.volume_queue(), node_.disk, context_.directory()); });
}

}  // namespace coracle::node
