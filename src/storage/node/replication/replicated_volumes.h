// SPDX-License-Identifier: GPL-2.0-or-later
// The VolumeDriver for replicated claims. It keeps an actor for each volume that this node has, or
// had, a replica of. Only while there is one does it poll DRBD, once a second.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "storage/node/replication/replica_actor.h"

namespace coracle::node {

class ReplicatedVolumes final : public VolumeDriver, port::TurnEnd, port::Alarm {
 public:
  ReplicatedVolumes(NodeContext& node,
                    NodeVolumes& volumes,
                    KeptData& kept,
                    port::BlockDevices& devices,
                    port::ReplicationFilter& filter);

  bool handles(std::string_view driver) const override { return driver == api::kReplicatedDriver; }
  void restore(const VolumeMount& mount) override;
  void start() override;
  void on_change(const api::Change& change) override;
  Result<> set_up(const VolumeMount& mount, const MountRequest& request) override;
  Result<> tear_down(const VolumeMount& mount) override;
  MountedVolume locate(const VolumeMount& mount) const override;
  std::optional<VolumeStatistics> statistics(const VolumeMount& mount) override;
  void write_metrics(metrics::Text& out) const override;

 private:
  ReplicaActor& actor_of(const std::string& volume);
  void look_at(const api::Object& volume);
  void on_turn_end() override;
  void on_alarm(port::Timer&) override { on_turn_end(); }

  NodeContext& node_;
  NodeVolumes& volumes_;
  KeptData& kept_;
  port::BlockDevices& devices_;
  port::ReplicationFilter& filter_;
  std::map<std::string, std::unique_ptr<ReplicaActor>> actors_;  // by the name of the volume
  std::set<std::string> with_former_files_;                      // volumes without an actor
  std::unique_ptr<port::Timer> poll_;
};

}  // namespace coracle::node
