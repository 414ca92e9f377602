// SPDX-License-Identifier: GPL-2.0-or-later
// Mounts and unmounts the volumes of the type `csi` on the node. No call blocks: set_up() and
// tear_down() start what is missing and say how things stand. They are called again after
// NodeVolumes::on_volumes_changed(), so a driver does its own back-off.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/client.h"
#include "base/metrics.h"
#include "storage/node/volumes/volume_type.h"

namespace coracle::node {

class Tokens;

// One use of a volume. It has all that a tear-down needs when the API objects are gone.
struct VolumeMount {
  std::string user;  // the UID of a Pod, or the name of a transfer
  std::string name;  // VolumeSource::name()
  std::string driver;
  std::string handle;
  bool is_block = false;
  bool is_inline = false;

  bool is_same_volume(const VolumeMount& other) const {
    return driver == other.driver && handle == other.handle;
  }
};

// Borrowed for one call.
struct MountRequest {
  VolumeSource source;
  json::Node pod = {};       // null for a transfer
  Tokens* tokens = nullptr;  // likewise
  bool is_offline = false;   // The state may be from before the last boot.
};

struct VolumeStatistics {
  port::Space space;
  uint64_t used_bytes = 0;
  uint64_t used_inodes = 0;
};

// Work is in progress, and nothing has failed.
Error waiting_for(std::string_view what);
inline bool is_waiting(const Error& error) {
  return error.code == Code::kTimeout;
}

class VolumeDriver {
 public:
  virtual ~VolumeDriver() = default;

  virtual bool handles(std::string_view driver) const = 0;
  virtual void restore(const VolumeMount& mount) = 0;  // An earlier daemon may have set it up.
  virtual void start() = 0;                            // after all restore(); it may block
  virtual void on_change(const api::Change& change) = 0;

  // It is also called while the Pod runs, for example to expand the volume.
  virtual Result<> set_up(const VolumeMount& mount, const MountRequest& request) = 0;
  // It may come without a set_up(). After a success the driver has forgotten the mount.
  virtual Result<> tear_down(const VolumeMount& mount) = 0;
  // False if the user need not wait for what is left of a tear-down.
  virtual bool holds_user(const VolumeMount&) const { return true; }
  virtual MountedVolume locate(const VolumeMount& mount) const = 0;
  // The last result. It asks for a new one if that is old.
  virtual std::optional<VolumeStatistics> statistics(const VolumeMount& mount) = 0;
  virtual void write_metrics(metrics::Text&) const {}
};

inline constexpr Duration kVolumeStatisticsLife = minutes(1);

}  // namespace coracle::node
