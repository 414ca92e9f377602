// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/node/update_steps.h"

#include <algorithm>
#include <optional>

#include <gtest/gtest.h>

#include "update/node/boot_attempts.h"
#include "update/node/bundle_origin.h"
#include "update/node/device_commands.h"

namespace coracle::node {
namespace {

class UpdateSteps : public ::testing::Test, UpdateDevice {
 protected:
  using State = api::UpdateState;
  using Step = api::UpdateStep;

  UpdateSteps() { order_.attempt = {"plan", "sha256:" + std::string(64, 'a')}; }

  Result<BootSlots> read_slots() override { return slots_; }
  Result<std::optional<SlotRecord>> read_record() override {
    return slots_.booted == "B" ? record_ : std::nullopt;
  }
  Result<> write_record(const SlotRecord& record) override {
    record_ = record;
    return {};
  }
  std::string read_trial_log() override { return {}; }
  Result<> perform(DeviceAction action) override {
    if (action == failing_) return fail(Code::kUnavailable, "refused");
    done_.push_back(action);
    if (action == DeviceAction::kInstall && activates_) slots_.primary = "B";
    if (action == deactivated_by_) slots_.primary = slots_.booted;
    return {};
  }

  // Takes steps until the state stays the same, or is `until`.
  State follow(Step step, std::optional<State> until = {}) {
    order_.step = step;
    for (;;) {
      const State before = progress_.report.state;
      take_update_step(order_, progress_, *this);
      progress_.report = api::UpdateReport::parse(progress_.report.text());
      const State state = progress_.report.state;
      if (state == before || state == until) return state;
    }
  }
  void boot(const std::string& slot) {
    slots_ = {slot, "A", slot == "A"};
    progress_.boot_id += "x";
  }
  void update() {
    follow(Step::kReboot);
    boot("B");
    slots_ = {"B", "B", true};
    ASSERT_EQ(follow(Step::kReboot), State::kUpdated);
  }
  int64_t count(DeviceAction action) const { return std::ranges::count(done_, action); }

  api::UpdateOrder order_;
  UpdateProgress progress_;
  BootSlots slots_{"A", "A", true};
  bool activates_ = true;
  DeviceAction deactivated_by_ = DeviceAction::kDeactivate;
  std::optional<SlotRecord> record_;
  std::optional<DeviceAction> failing_;
  std::vector<DeviceAction> done_;
};

TEST_F(UpdateSteps, NeedsHealthAndAGoodSlot) {
  EXPECT_EQ(follow(Step::kDownload), State::kDownloaded);
  EXPECT_EQ(follow(Step::kInstall), State::kInstalled);
  EXPECT_EQ(follow(Step::kReboot), State::kRebooting);
  boot("B");
  EXPECT_EQ(follow(Step::kReboot), State::kVerifying);
  slots_.is_good = true;
  EXPECT_EQ(follow(Step::kReboot), State::kVerifying);
  EXPECT_TRUE(progress_.report.problem.ends_with("the next boot starts A"));
  slots_.primary = "B";
  failing_ = DeviceAction::kCheckHealth;
  EXPECT_EQ(follow(Step::kReboot), State::kVerifying);
  failing_.reset();
  ++order_.attempt.retry;
  EXPECT_EQ(follow(Step::kDownload), State::kUpdated);
  EXPECT_EQ(count(DeviceAction::kReboot), 1);
  EXPECT_EQ(follow(Step::kDone), State::kNone);
}

TEST_F(UpdateSteps, DoesNotRebootIfTheOrderOrTheLockIsGoneOnceThatIsReported) {
  follow(Step::kReboot, State::kRebooting);
  EXPECT_EQ(follow(Step::kHold), State::kDownloaded);
  EXPECT_EQ(slots_.primary, "A");
  EXPECT_EQ(count(DeviceAction::kUnlock), 1);
  follow(Step::kReboot, State::kRebooting);
  failing_ = DeviceAction::kLock;
  EXPECT_EQ(follow(Step::kReboot), State::kInstalled);
  EXPECT_EQ(count(DeviceAction::kReboot), 0);
}

TEST_F(UpdateSteps, ReportsARollBackWithItsCauseUntilARetry) {
  follow(Step::kReboot);
  boot("B");
  failing_ = DeviceAction::kCheckHealth;
  follow(Step::kReboot);
  boot("A");
  EXPECT_EQ(follow(Step::kReboot), State::kFailed);
  EXPECT_EQ(progress_.report.problem, "rolled back to slot A: refused");
  ++order_.attempt.retry;
  EXPECT_EQ(follow(Step::kDownload), State::kDownloaded);
}

TEST_F(UpdateSteps, APowerCutWhileItInstallsOrCancelsIsNoRollBack) {
  follow(Step::kInstall, State::kInstalling);
  boot("A");
  EXPECT_EQ(follow(Step::kInstall), State::kInstalled);
  EXPECT_EQ(count(DeviceAction::kDeactivate), 0);
  follow(Step::kHold, State::kCancelling);
  boot("A");
  EXPECT_EQ(follow(Step::kHold), State::kDownloaded);
}

TEST_F(UpdateSteps, NeverOverwritesTheOnlyGoodSlot) {
  boot("B");
  EXPECT_EQ(follow(Step::kInstall), State::kDownloaded);
  EXPECT_NE(progress_.report.problem, "");
}

TEST_F(UpdateSteps, RepeatsOnlyAnInterruptedInstallation) {
  follow(Step::kInstall, State::kInstalling);
  failing_ = DeviceAction::kInstall;
  progress_.install_retries = 1;
  EXPECT_EQ(follow(Step::kInstall), State::kInstalling);
  EXPECT_EQ(follow(Step::kInstall), State::kFailed);
}

TEST_F(UpdateSteps, DoesNotRebootIntoTheSameSlot) {
  activates_ = false;
  EXPECT_EQ(follow(Step::kReboot), State::kFailed);
}

TEST_F(UpdateSteps, ReportsALateFallBack) {
  update();
  EXPECT_EQ(follow(Step::kUpdated), State::kUpdated);
  boot("A");
  EXPECT_EQ(follow(Step::kUpdated), State::kFailed);
  EXPECT_TRUE(progress_.report.problem.starts_with("rolled back to slot A"));
}

TEST_F(UpdateSteps, DoesNotInstallTheRunningBundleAgainUnlessRetryIsHigher) {
  update();
  follow(Step::kNone);
  order_.attempt.plan_uid = "second";
  EXPECT_EQ(follow(Step::kDownload), State::kUpdated);
  EXPECT_EQ(count(DeviceAction::kInstall), 1);
  follow(Step::kNone);
  order_.attempt.retry = 1;
  EXPECT_EQ(follow(Step::kDownload), State::kDownloaded);
}

TEST_F(UpdateSteps, CancelsOnlyWhenTheBootLoaderAgrees) {
  follow(Step::kInstall);
  deactivated_by_ = DeviceAction::kReboot;
  EXPECT_EQ(follow(Step::kHold), State::kCancelling);
  EXPECT_EQ(progress_.report.problem, "RAUC still boots slot B");
  deactivated_by_ = DeviceAction::kActivateBooted;
  EXPECT_EQ(follow(Step::kHold), State::kDownloaded);
}

TEST(BootAttempts, ShowWhetherTheFirmwareHasMarkedTheSlot) {
  EXPECT_FALSE(find_boot_attempts("[system]\nbootloader=grub\n[slot.a.0]\nbootloader=uboot", "A"));
  const auto usual = find_boot_attempts("[system]\r\nbootloader = uboot\r\n", "B");
  ASSERT_TRUE(usual);
  EXPECT_EQ(usual->command, (std::vector<std::string>{"fw_printenv", "BOOT_B_LEFT"}));
  EXPECT_EQ(usual->shows_mark("BOOT_B_LEFT=2\n"), false);
  EXPECT_EQ(usual->shows_mark("BOOT_B_LEFT=3\n"), true);
  EXPECT_EQ(usual->shows_mark("BOOT_B_LEFT=a\n"), true);
  EXPECT_EQ(usual->shows_mark("BOOT_B_LEFT=\n"), std::nullopt);
  const auto barebox = find_boot_attempts(
      "[system]\nbootloader=barebox\nbarebox-statename=s\nboot-attempts=2\nboot-attempts-primary="
      "12",
      "x");
  ASSERT_TRUE(barebox);
  EXPECT_EQ(barebox->command,
            (std::vector<std::string>{"barebox-state", "-g", "bootstate.x.remaining_attempts", "-n",
                                      "s"}));
  EXPECT_EQ(barebox->shows_mark("11\n"), false);
  EXPECT_EQ(barebox->shows_mark("2\n"), true);
}

TEST(RaucStatus, NeedsABootedSlot) {
  const std::string booted = "\nRAUC_SLOT_STATE_2='booted'\nRAUC_SLOT_BOOT_STATUS_1='good'";
  const Result<BootSlots> slots = parse_rauc_status("noise\nRAUC_SYSTEM_SLOTS='a b'" + booted);
  ASSERT_TRUE(slots);
  EXPECT_EQ(slots->booted, "b");
  EXPECT_FALSE(slots->is_good);
  for (const std::string& names :
       std::vector<std::string>{"", "'", "''", "'a'", "'a '", "'a " + std::string(9999, 'b') + "'"})
    EXPECT_FALSE(parse_rauc_status(join({"RAUC_SYSTEM_SLOTS=", names, booted})));
  EXPECT_EQ(command_failure("a\nLastError: b\nc\n"), "b");
  EXPECT_EQ(command_failure("a\nc\n \n"), "c");
}

TEST(BundleArtifact, NeedsALayerWithTheDigestAndASize) {
  EXPECT_EQ(
      *find_bundle_layer(R"({"layers":[{"digest":"x","size":1},{"digest":"d","size":7}]})", "d"),
      7U);
  for (const char* manifest :
       {"", "<html>", "[]", R"({"layers":1})", R"({"layers":[null,{"digest":"d"}]})",
        R"({"layers":[{"digest":"d","size":-1}]})"})
    EXPECT_FALSE(find_bundle_layer(manifest, "d")) << manifest;
}

}  // namespace
}  // namespace coracle::node
