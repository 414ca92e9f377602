// SPDX-License-Identifier: GPL-2.0-or-later
// Which Pod has which device, in two files named devices.json (docs/formats.md). The one in the run
// directory has everything and is written at once. The one in the data directory has what outlasts
// a reboot, and is synced in a job. Neither exists until a node has devices.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/callback.h"
#include "node/device/local_devices.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

// The devices of one extended resource for one container, or those of one claim for a Pod.
struct DeviceAllocation {
  std::string pod;        // UID
  std::string container;  // empty for a claim
  std::string resource;   // empty for a claim
  std::string claim;      // UID
  std::vector<std::string> devices;
  std::optional<std::string> response = {};  // of a plugin's Allocate; until the next boot
  bool needs_pre_start = false;              // likewise

  // --- Not kept.
  bool is_durable = false;
  std::optional<Mono> missing_since = {};  // a container could not start without a device
  std::string pre_started = {};            // the container ID of the last PreStartContainer
};

// A container can open this device number for as long as it runs, whatever is plugged in.
struct DeviceGrant {
  std::string pod;
  std::string container;
  std::string device;
  std::string number;
};

struct DeviceState {
  std::vector<DeviceAllocation> allocations;
  std::vector<DeviceGrant> grants;  // until the next boot
  std::set<std::string> resources;  // all that this node has advertised
  PinnedNames pinned_names;
  int64_t slices = 0;  // how many ResourceSlices may exist
};

class DeviceCheckpoint final : port::TurnEnd {
 public:
  struct Ports {
    port::Clock& clock;
    port::Disk& disk;
    port::JobQueues& queues;
  };
  struct Location {
    std::string data_directory;
    std::string run_directory;
  };
  DeviceCheckpoint(Ports ports, Location location, Callback<> on_durable);
  DeviceCheckpoint(const DeviceCheckpoint&) = delete;
  DeviceCheckpoint& operator=(const DeviceCheckpoint&) = delete;

  void load();
  // Writes what has changed, and sets DeviceAllocation::is_durable when that is so.
  void save();

  DeviceState state;

 private:
  void on_saved(std::string text, const Result<>& outcome);
  void on_turn_end() override;
  std::string text(bool for_this_boot) const;
  bool read(const std::string& path, bool for_this_boot);

  Ports ports_;
  const Location location_;
  Callback<> on_durable_;
  std::string boot_id_;
  std::string written_;  // to the run directory
  std::string durable_;
  port::JobHandle jobs_;
};

}  // namespace coracle::node
