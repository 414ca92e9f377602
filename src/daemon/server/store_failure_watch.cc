// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/store_failure_watch.h"

#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/member_file.h"
#include "cluster/recovery/node_of_server.h"
#include "cluster/startup/daemon_status.h"

namespace coracle::daemon {

namespace {

constexpr Duration kStallIsHangAfter = seconds(14);  // the store has waited 6 s by then
constexpr Duration kProbeFailedDiskEvery = seconds(2);

}  // namespace

void write_unwritable_status(port::Disk& disk,
                             const Config& config,
                             const node::NodeProblem& problem,
                             std::string_view consequence) {
  cluster::write_daemon_status(
      disk, config.run_dir,
      {false,
       join({"this server cannot write its store: ", problem.reason, ": ", problem.message, ". ",
             consequence,
             ". Read `dmesg`, then `reboot` to check the file system; replace a failing "
             "card"}),
       true});
}

StoreFailureWatch::StoreFailureWatch(const Parts& parts)
    : parts_(parts),
      timer_(parts.machine.clock().timer(*this)) {
  subscription_ += parts_.membership.subscribe_to_standing({this, &StoreFailureWatch::on_standing});
  on_standing();
}

void StoreFailureWatch::on_standing() {
  const store::Standing standing = parts_.membership.standing();
  if (standing.damaged || monitor_ != nullptr) return;
  Platform& machine = parts_.machine;
  if (standing.failed) {
    parts_.inputs.post(
        Input::kStoreFailed,
        fail(Code::kIo, join({"a write or sync failed in ", parts_.config.data_dir,
                              "/store: the server is exiting and must be restarted"})));
    node::DiskMonitorListener& listener = *this;
    monitor_ = std::make_unique<node::DiskMonitor>(
        machine.clock(), machine.disk(), machine.queues(), parts_.config.data_dir, listener);
    timer_->arm(machine.clock().now());
  } else if (!standing.stalled) {
    timer_->disarm();
    report_.reset();
  } else if (!timer_->armed() && report_ == nullptr) {
    timer_->arm(machine.clock().now() + kStallIsHangAfter);
  }
}

void StoreFailureWatch::on_alarm(port::Timer&) {
  if (monitor_ == nullptr) return report(node::hanging_disk_problem(parts_.config.data_dir));
  const bool is_read_only = monitor_->problem().reason == node::kDataDiskReadOnly;
  if (is_read_only && report_ != nullptr && report_->is_stored())
    return parts_.inputs.post(Input::kReadOnlyDiskReported);
  monitor_->probe();
  timer_->arm(parts_.machine.clock().now() + kProbeFailedDiskEvery);
}

void StoreFailureWatch::on_data_disk_changed() {
  const node::NodeProblem& problem = monitor_->problem();
  if (problem.message.empty()) return;
  parts_.inputs.post(Input::kDiskFails);
  write_unwritable_status(parts_.machine.disk(), parts_.config, problem,
                          "It accepts no write, and running Pods go on");
  report(problem);
}

void StoreFailureWatch::on_data_disk_probed() {
  if (monitor_->problem().message.empty()) parts_.inputs.post(Input::kDiskWorks);
}

void StoreFailureWatch::report(const node::NodeProblem& problem) {
  if (report_ != nullptr) return report_->set_problem(problem);
  const store::Membership& membership = parts_.membership;
  cluster::MemberFile self = cluster::member_file_of(
      {membership.cluster(), membership.standing().self, membership.members()});
  if (self.others.empty() || parts_.config.disable_agent) return;
  const Result<cluster::AgentIdentity> identity = cluster::make_node_identity(
      parts_.machine, parts_.config, parts_.identity.shared(), std::move(self.others));
  if (identity) {
    report_ = std::make_unique<NodeProblemReport>(parts_.machine, *identity);
    report_->set_problem(problem);
  }
  const Result<> started = identity ? report_->start(*identity) : identity.error();
  if (!started)
    LOG(kError, "daemon: cannot report the disk's failure through another server",
        kv("error", started.error().message));
}

}  // namespace coracle::daemon
