// SPDX-License-Identifier: GPL-2.0-or-later
// One replicated volume on this node. It observes, asks plan_replica(), and takes one step at a
// time: a job on a queue of its own, or a write of the record.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "api/writer.h"
#include "base/backoff.h"
#include "node/host/node_context.h"
#include "port/clock.h"
#include "port/jobs.h"
#include "storage/node/drivers/node_volumes.h"
#include "storage/node/drivers/volume_driver.h"
#include "storage/node/local/kept_data.h"
#include "storage/node/replication/drbd_device.h"

namespace coracle::node {

class ReplicaActor final {
 public:
  // `owner` runs after each change, and calls step().
  ReplicaActor(NodeContext& node,
               NodeVolumes& volumes,
               KeptData& kept,
               port::BlockDevices& devices,
               const std::string& volume,
               port::TurnEnd& owner);
  ReplicaActor(const ReplicaActor&) = delete;
  ReplicaActor& operator=(const ReplicaActor&) = delete;

  void see(api::ObjectRef volume);  // null: there is none
  // `drbd_status` is the text of /proc/drbd, and `filter` whether link() is protected.
  void step(std::string_view drbd_status, const Result<>& filter);
  // Gives up writes that have been suspended too long, which is safe whatever the record says.
  void abort_if_overdue(std::string_view drbd_status);
  bool is_finished() const;  // Nothing is left to do or to watch.
  std::optional<port::ReplicationLink> link() const;

  void restore_user(const std::string& user) { users_[user].has_access = true; }
  Result<> acquire(const std::string& user, bool is_transfer);
  Result<> release(const std::string& user);
  std::optional<VolumeStatistics> statistics();

  const api::ObjectRef& volume() const { return volume_; }
  bool has_files() const { return state_.files.has_any; }
  const DrbdStatus& drbd() const { return state_.drbd; }

 private:
  struct User {
    bool is_transfer = false;
    bool has_access = false;
  };
  struct Attempts {
    Backoff backoff{milliseconds(500), seconds(30)};
    Mono not_before;
    std::string error;
  };

  const api::Replica* own() const { return record_ ? record_->on(state_.node) : nullptr; }
  Attempts& attempts(ReplicaStep step) { return attempts_[static_cast<size_t>(step)]; }
  void list_files();
  void choose_address();
  void observe(std::string_view drbd_status);
  void update_report(const ReplicaPlan& plan);
  void update_access(const ReplicaPlan& plan);
  Result<DrbdTask> make_task(ReplicaStep step, const Result<>& filter);
  void start(ReplicaStep step, const ReplicaPlan& plan, const Result<>& filter);
  void keep_all();
  void finish(ReplicaStep step, const Result<>& outcome);
  api::Call proposal_call(api::ReplicationRecord proposal) const;
  void submit(api::Call call);
  void on_answer(Result<api::ObjectRef> answer);

  NodeContext& node_;
  NodeVolumes& volumes_;
  KeptData& kept_;
  port::BlockDevices& devices_;
  port::TurnEnd& owner_;
  const ReplicaPaths paths_;
  api::ObjectRef volume_;
  std::optional<api::ReplicationRecord> record_;
  ReplicaState state_;
  bool has_listed_files_ = false;
  std::map<std::string, User> users_;
  Result<> access_ = waiting_for("a quorum of servers");
  bool is_released_ = false;
  bool has_steps_ = true;
  api::ReplicaReport report_;
  uint64_t sync_total_bytes_ = 0;
  Mono report_not_before_;
  std::optional<Mono> waits_for_peer_since_;
  std::optional<Mono> suspended_since_;
  std::array<Attempts, kReplicaStepCount> attempts_;
  uint64_t confirmed_version_ = 0;
  std::optional<VolumeStatistics> statistics_;
  Mono statistics_due_;
  std::unique_ptr<port::JobQueue> device_queue_;
  std::unique_ptr<port::JobQueue> file_system_queue_;
  port::JobHandle device_job_;
  port::JobHandle file_system_job_;
  port::JobHandle statistics_job_;
  api::Writer writer_;
};

}  // namespace coracle::node
