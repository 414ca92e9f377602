// SPDX-License-Identifier: GPL-2.0-or-later
// The node's side of an update: from the order and the stored report, it takes one step on the
// device and gives the next report. The caller stores that before it calls again.
#pragma once

#include <optional>
#include <string>

#include "update/api/node_update.h"

namespace coracle::node {

struct BootSlots {
  std::string booted;
  std::string primary;         // that the next boot starts; empty: not known
  bool is_good = false;        // The booted one has passed its trial.
  std::string boot_name = {};  // of the booted one

  bool boots_another() const { return !primary.empty() && primary != booted; }
};

// The bundle that a plan has installed in a slot.
struct SlotRecord {
  std::string digest;
  int64_t retry = 0;
  std::string former_slot;
};

enum class DeviceAction : uint8_t {
  kDownload,  // kInvalid: another attempt would fail too
  kRemoveBundles,
  kInstall,
  kDeactivate,  // the slot that is not booted
  kActivateBooted,
  kLock,
  kUnlock,
  kReboot,
  kCheckHealth,
};

// All calls block.
class UpdateDevice {
 public:
  virtual Result<BootSlots> read_slots() = 0;
  virtual Result<> perform(DeviceAction action) = 0;
  virtual Result<std::optional<SlotRecord>> read_record() = 0;  // of the booted slot
  virtual Result<> write_record(const SlotRecord& record) = 0;
  virtual std::string read_trial_log() = 0;  // what the firmware says about a roll-back

 protected:
  ~UpdateDevice() = default;
};

struct UpdateProgress {
  api::UpdateReport report;
  std::string boot_id;
  // RAUC's service may still be busy with the installation of a daemon that was restarted.
  int install_retries = 0;
};

// What the caller does if the state has stayed the same.
enum class UpdateWait : uint8_t { kForOrder, kRetrySoon, kRetryLater };

UpdateWait take_update_step(const api::UpdateOrder& order,
                            UpdateProgress& progress,
                            UpdateDevice& device);

}  // namespace coracle::node
