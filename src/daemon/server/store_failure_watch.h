// SPDX-License-Identifier: GPL-2.0-or-later
// Gives the life cycle its inputs when the store of a running server can no longer write. A failed
// store is never used for writes again: only a new Server, which reads back what reached the disk,
// acknowledges any.
//
// - The disk takes other writes: the server exits, and its supervisor starts it again.
// - It does not, or it hangs: the server stays, so that its Pods keep DNS, probes and logs, and
//   reports NotReady through another server. It starts anew when the disk works again.
// - It is read-only and the others have a quorum: it starts anew as node_only_server.h.
#pragma once

#include <memory>

#include "cluster/identity.h"
#include "config/config.h"
#include "daemon/role.h"
#include "daemon/server/node_problem_report.h"
#include "node/disk/disk_monitor.h"
#include "port/jobs.h"
#include "store/store.h"

namespace coracle::daemon {

class StoreFailureWatch final : node::DiskMonitorListener, port::Alarm {
 public:
  struct Parts {
    Platform& machine;
    store::Membership& membership;
    const cluster::Identity& identity;
    const Config& config;
    LifecycleInputs& inputs;
  };
  explicit StoreFailureWatch(const Parts& parts);
  StoreFailureWatch(const StoreFailureWatch&) = delete;
  StoreFailureWatch& operator=(const StoreFailureWatch&) = delete;

 private:
  void on_standing();
  void on_data_disk_changed() override;
  void on_data_disk_probed() override;
  void on_alarm(port::Timer& timer) override;
  void report(const node::NodeProblem& problem);

  const Parts parts_;
  std::unique_ptr<port::Timer> timer_;          // armed only while the store is stalled or failed
  std::unique_ptr<node::DiskMonitor> monitor_;  // once it has failed
  std::unique_ptr<NodeProblemReport> report_;
  Handle subscription_;
};

// For `coracle status`. `consequence` says what the daemon does meanwhile.
void write_unwritable_status(port::Disk& disk,
                             const Config& config,
                             const node::NodeProblem& problem,
                             std::string_view consequence);

}  // namespace coracle::daemon
