// SPDX-License-Identifier: GPL-2.0-or-later
// The volumes that drivers mount on this node, and who uses them. A mount is saved in the mount
// list before its driver hears of it, and removed after its tear-down. So a later daemon can undo
// it, even if the Pod and the PersistentVolume are gone by then.
#pragma once

#include <list>
#include <memory>
#include <string>
#include <vector>

#include "node/host/node_context.h"
#include "port/clock.h"
#include "port/jobs.h"
#include "storage/api/local_volume_users.h"
#include "storage/node/drivers/volume_driver.h"

namespace coracle::node {

class NodeVolumes final : port::TurnEnd, port::Alarm {
 public:
  NodeVolumes(NodeContext& node, LocalVolumeUsers& users);
  NodeVolumes(const NodeVolumes&) = delete;
  NodeVolumes& operator=(const NodeVolumes&) = delete;

  // Before start(). A volume goes to the first driver that handles it.
  template <class Driver, class... Arguments>
  void add_driver(Arguments&&... arguments) {
    drivers_.push_back(
        std::make_unique<Driver>(node_, *this, std::forward<Arguments>(arguments)...));
  }
  void start();  // once the Pods are adopted; it releases the mounts of all other users
  void on_change(const api::Change& change);

  // Call it again until it succeeds. The actor of a Pod is woken for that.
  Result<> set_up(const std::string& user, const MountRequest& request);
  void release(std::string_view user);  // starts the tear-down of all its mounts
  // It succeeds if the user has no mounts. Otherwise it says how their tear-down stands.
  Result<> check_released(std::string_view user) const;
  std::vector<MountedVolume> mounted(std::string_view user) const;
  std::optional<VolumeStatistics> statistics(std::string_view user, std::string_view name) const;
  void write_metrics(metrics::Text& out) const;

  // A Pod of this node may be reading or writing this PersistentVolume, of whatever type.
  bool is_in_use(std::string_view volume) const;

  // --- For drivers, also from inside their calls
  void on_volumes_changed();
  LocalVolumeUsers& users() const { return users_; }

 private:
  struct Entry {
    VolumeMount mount;
    VolumeDriver& driver;
    uint64_t added_in = 0;  // revision of the list
    bool is_released = false;
    Result<> tear_down = waiting_for("the volume to be unmounted");
  };

  VolumeDriver* driver_of(const VolumeMount& mount) const;
  void save();
  void on_turn_end() override;
  void on_alarm(port::Timer&) override { on_volumes_changed(); }

  NodeContext& node_;
  LocalVolumeUsers& users_;
  std::vector<std::unique_ptr<VolumeDriver>> drivers_;
  std::list<Entry> entries_;
  uint64_t revision_ = 0;
  uint64_t saved_revision_ = 0;
  Result<> last_save_;
  std::unique_ptr<port::Timer> save_retry_;
  port::JobHandle saving_;
};

}  // namespace coracle::node
