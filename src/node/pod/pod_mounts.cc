// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_mounts.h"

#include <utility>

#include "storage/node/volumes/claims.h"
#include "storage/node/volumes/unused_volumes.h"

namespace coracle::node {
namespace {

// Each Event is a write to flash, and most problems pass by themselves.
constexpr Duration kReportFailureAfter = seconds(1);
constexpr Duration kReportWaitAfter = seconds(20);
constexpr Duration kReportAgainAfter = minutes(10);

}  // namespace

bool PodMounts::set_up(json::Node pod) {
  is_waiting_ = false;
  if (const Result<> usable = check_claims(node_.client.state(), pod, node_.options.node_name);
      !usable) {
    context_.fail_sandbox("FailedMount", usable.error().message);
    return false;
  }
  const Result<> mounted = set_up_all(pod);
  report("FailedMount", mounted);
  is_waiting_ = !mounted;
  if (is_waiting_) record_.retry_at = report_at_;
  return !is_waiting_;
}

void PodMounts::on_changed() {
  has_changed_ = true;
  if (is_waiting_ && record_.phase == Phase::kNew) record_.retry_at = context_.now();
}

void PodMounts::refresh(json::Node pod) {
  if (!pod || record_.phase != Phase::kRunning) return;
  // An ephemeral container may be the first to use a volume.
  if (std::exchange(has_changed_, false) || !problem_.empty() || pod["spec"]["ephemeralContainers"])
    report("FailedMount", set_up_all(pod));
}

void PodMounts::release() {
  volumes_.release(record_.uid);
  report("FailedUnmount", volumes_.check_released(record_.uid));
}

bool PodMounts::is_releasing() const {
  const Result<> released = volumes_.check_released(record_.uid);
  return !released && is_waiting(released.error());
}

// All are started at once. A failure is reported before a wait.
Result<> PodMounts::set_up_all(json::Node pod) {
  const UnusedVolumes unused(pod);
  Result<> all;
  for (const json::Node volume : pod["spec"]["volumes"]) {
    json::Tree tree;
    const Result<VolumeSource> source = volume_source(node_.client.state(), pod, volume, tree);
    if (!source || !source->spec()["csi"] || unused.contains(*source)) continue;
    Result<> mounted = volumes_.set_up(record_.uid, {*source, pod, &tokens_, !node_.is_confirmed});
    if (!mounted && (all || is_waiting(all.error())))
      all = explain_set_up(source->name(), std::move(mounted));
  }
  return all;
}

void PodMounts::report(std::string_view reason, const Result<>& outcome) {
  if (outcome) return problem_.clear();
  const Mono now = context_.now();
  if (std::string problem = shorten_message(outcome.error().message); problem != problem_) {
    problem_ = std::move(problem);
    report_at_ = now + (is_waiting(outcome.error()) ? kReportWaitAfter : kReportFailureAfter);
  } else if (now >= report_at_) {
    context_.warn(reason, problem_);
    report_at_ = now + kReportAgainAfter;
  }
  context_.wake(report_at_);
}

}  // namespace coracle::node
