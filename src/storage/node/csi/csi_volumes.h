// SPDX-License-Identifier: GPL-2.0-or-later
// The VolumeDriver for all CSI drivers. It does nothing until the node has a use for it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "storage/node/csi/csi_node_reporter.h"
#include "storage/node/csi/csi_registry.h"
#include "storage/node/csi/csi_volume.h"
#include "storage/node/drivers/node_volumes.h"

namespace coracle::node {

class CsiVolumes final : public VolumeDriver, port::TurnEnd {
 public:
  // With `owns_directory`, it also serves drivers that do not run as Pods.
  CsiVolumes(NodeContext& node,
             NodeVolumes& volumes,
             port::FileWatcher& files,
             port::BlockDevices& devices,
             bool owns_directory)
      : node_(node),
        node_volumes_(volumes),
        files_(files),
        devices_(devices),
        owns_directory_(owns_directory) {}

  bool handles(std::string_view) const override { return true; }
  void restore(const VolumeMount& mount) override { volume_of(mount).restore(mount); }
  void start() override;
  void on_change(const api::Change& change) override;
  Result<> set_up(const VolumeMount& mount, const MountRequest& request) override;
  Result<> tear_down(const VolumeMount& mount) override;
  bool holds_user(const VolumeMount& mount) const override;
  MountedVolume locate(const VolumeMount& mount) const override;
  std::optional<VolumeStatistics> statistics(const VolumeMount& mount) override;

 private:
  struct Entry {
    std::string persistent_driver;  // empty for an inline volume
    std::unique_ptr<CsiVolume> volume;
  };

  void activate();
  void activate_for(const api::Object& object);
  CsiVolume& volume_of(const VolumeMount& mount);
  void on_plugins_changed();
  void on_turn_end() override;

  NodeContext& node_;
  NodeVolumes& node_volumes_;
  port::FileWatcher& files_;
  port::BlockDevices& devices_;
  const bool owns_directory_;
  std::unique_ptr<CsiRegistry> registry_;  // null until activate(), as is the next
  std::unique_ptr<CsiNodeReporter> reporter_;
  std::map<std::string, Entry> volumes_;  // by unique name
};

}  // namespace coracle::node
