// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/node/update_steps.h"

#include "base/bytes.h"

namespace coracle::node {
namespace {

using api::UpdateState;
using api::UpdateStep;

constexpr std::string_view kSlotOnTrial = "the firmware has not marked the running slot good";

class UpdateStepper {
 public:
  UpdateStepper(const api::UpdateOrder& order, UpdateProgress& progress, UpdateDevice& device)
      : order_(order),
        progress_(progress),
        report_(progress.report),
        device_(device) {}

  UpdateWait run() {
    if (report_.is_changing_slots()) return continue_change();
    if (order_.step == UpdateStep::kNone || order_.step == UpdateStep::kDone)
      return perform(DeviceAction::kRemoveBundles) ? enter(UpdateState::kNone)
                                                   : UpdateWait::kRetryLater;
    const bool has_result = report_.state == UpdateState::kUpdated
                                ? report_.attempt.has_bundle_of(order_.attempt)
                                : report_.state == UpdateState::kFailed && is_current();
    if (has_result && report_.state == UpdateState::kUpdated) return watch_slot();
    return order_.wants_bundle() && !has_result ? prepare() : UpdateWait::kForOrder;
  }

 private:
  bool is_current() const { return report_.attempt == order_.attempt; }

  UpdateWait enter(UpdateState state, std::string_view problem = {}) {
    report_.state = state;
    report_.problem = std::string(problem);
    return problem.empty() ? UpdateWait::kForOrder : UpdateWait::kRetrySoon;
  }

  bool perform(DeviceAction action) {
    const Result<> done = device_.perform(action);
    if (!done) report_.problem = done.error().message;
    return static_cast<bool>(done);
  }

  bool read_slots() {
    Result<BootSlots> slots = device_.read_slots();
    if (slots)
      slots_ = std::move(*slots);
    else
      report_.problem = slots.error().message;
    return static_cast<bool>(slots);
  }

  // Why the device may not stay on the running slot. With EFI, a slot on trial can be called good.
  std::string slot_problem() const {
    if (!slots_.is_good) return std::string(kSlotOnTrial);
    if (!slots_.boots_another()) return {};
    return join({kSlotOnTrial, ": the next boot starts ", slots_.primary});
  }

  UpdateWait prepare() {
    const bool is_new = !is_current() || report_.state < UpdateState::kDownloading;
    report_.attempt = order_.attempt;
    if (!read_slots()) {
      // RAUC's service may start after the daemon.
      if (is_new) report_.state = UpdateState::kUnsupported;
      return UpdateWait::kRetryLater;
    }
    if (is_new) {
      const Result<std::optional<SlotRecord>> record = device_.read_record();
      if (!record) {
        enter(UpdateState::kUnsupported, record.error().message);
        return UpdateWait::kRetryLater;
      }
      if (*record && (*record)->digest == order_.attempt.digest &&
          (*record)->retry >= order_.attempt.retry && !slots_.boots_another()) {
        report_.boot_id = progress_.boot_id;
        report_.slot = (*record)->former_slot;
        return enter(UpdateState::kVerifying);
      }
      enter(UpdateState::kDownloading);
      return UpdateWait::kRetrySoon;
    }
    const bool has_bundle = report_.state == UpdateState::kDownloaded;
    // The installation would overwrite the only good slot.
    if (has_bundle && !slot_problem().empty())
      return enter(UpdateState::kDownloaded, slot_problem());
    if (has_bundle && !order_.is_turn()) return enter(UpdateState::kDownloaded);
    // Before an installation this checks the file again: it may have waited for weeks.
    if (const Result<> stored = device_.perform(DeviceAction::kDownload); !stored) {
      enter(
          stored.error().code == Code::kInvalid ? UpdateState::kFailed : UpdateState::kDownloading,
          join({"cannot download the bundle: ", stored.error().message}));
      return UpdateWait::kRetryLater;
    }
    if (!has_bundle) return enter(UpdateState::kDownloaded, slot_problem());
    report_.boot_id = progress_.boot_id;
    report_.slot = slots_.booted;
    progress_.install_retries = 0;
    return enter(UpdateState::kInstalling);
  }

  UpdateWait continue_change() {
    if (!read_slots()) return UpdateWait::kRetrySoon;
    if (slots_.booted != report_.slot) return verify();
    const UpdateState state = report_.state;
    if (state == UpdateState::kCancelling) return cancel();
    const bool has_rebooted = report_.boot_id != progress_.boot_id;
    if (has_rebooted && state != UpdateState::kInstalling) return report_roll_back();
    if (has_rebooted || !is_current() || !order_.is_turn()) return enter(UpdateState::kCancelling);
    if (state == UpdateState::kInstalling) return install();
    if (order_.step != UpdateStep::kReboot) return enter(UpdateState::kInstalled);
    // It asks again after the report is stored, which may have taken long.
    if (!perform(DeviceAction::kLock)) return enter(UpdateState::kInstalled, report_.problem);
    if (state == UpdateState::kInstalled || perform(DeviceAction::kReboot))
      return enter(UpdateState::kRebooting);
    return UpdateWait::kRetryLater;
  }

  UpdateWait install() {
    if (!perform(DeviceAction::kInstall)) {
      if (--progress_.install_retries >= 0) return UpdateWait::kRetryLater;
      return enter(UpdateState::kFailed, report_.problem);
    }
    if (read_slots() && slots_.primary == slots_.booted)
      return enter(UpdateState::kFailed, "RAUC has installed the bundle, but activated no slot");
    return enter(UpdateState::kInstalled);
  }

  // Otherwise the next power cut would start firmware that is no longer wanted.
  UpdateWait cancel() {
    if (slots_.primary != slots_.booted && !perform(DeviceAction::kDeactivate))
      return UpdateWait::kRetrySoon;
    // With EFI, a slot that is marked bad can still be that of BootNext.
    if (!read_slots()) return UpdateWait::kRetrySoon;
    if (slots_.boots_another() && !(perform(DeviceAction::kActivateBooted) && read_slots()))
      return UpdateWait::kRetrySoon;
    if (slots_.boots_another())
      return enter(UpdateState::kCancelling, join({"RAUC still boots slot ", slots_.primary}));
    perform(DeviceAction::kUnlock);  // It fails if another server has the lock.
    return enter(UpdateState::kDownloaded);
  }

  // The firmware's own trial marks the slot good, and may check more than Coracle does.
  UpdateWait verify() {
    if (!report_.attempt.has_bundle_of(order_.attempt)) return enter(UpdateState::kNone);
    if (!perform(DeviceAction::kCheckHealth))
      return enter(UpdateState::kVerifying, report_.problem);
    if (!slot_problem().empty()) return enter(UpdateState::kVerifying, slot_problem());
    const Result<> recorded =
        device_.write_record({report_.attempt.digest, order_.attempt.retry, report_.slot});
    return recorded ? enter(UpdateState::kUpdated)
                    : enter(UpdateState::kVerifying, recorded.error().message);
  }

  // This step runs at each start, so it notices a boot loader that falls back after all.
  UpdateWait watch_slot() {
    if (!read_slots()) return UpdateWait::kRetrySoon;
    if (slots_.booted != report_.slot) return enter(UpdateState::kUpdated);
    report_.attempt = order_.attempt;
    return report_roll_back();
  }

  UpdateWait report_roll_back() {
    std::string cause = device_.read_trial_log();
    if (cause.empty() && report_.state == UpdateState::kVerifying) cause = report_.problem;
    if (cause.empty() && report_.state == UpdateState::kUpdated)
      cause = "the new firmware was healthy, but the device has not stayed on it";
    if (cause.empty()) cause = "the new firmware did not reach the cluster";
    return enter(UpdateState::kFailed, join({"rolled back to slot ", slots_.booted, ": ", cause}));
  }

  const api::UpdateOrder& order_;
  UpdateProgress& progress_;
  api::UpdateReport& report_;
  UpdateDevice& device_;
  BootSlots slots_;
};

}  // namespace

UpdateWait take_update_step(const api::UpdateOrder& order,
                            UpdateProgress& progress,
                            UpdateDevice& device) {
  return UpdateStepper(order, progress, device).run();
}

}  // namespace coracle::node
