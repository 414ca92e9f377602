// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/former_keys.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle::daemon {
namespace {

class FormerKeysTest : public testing::TestWithParam<const char*> {
 protected:
  void put(const std::string& path, std::string_view text) {
    ASSERT_TRUE(disk_.make_directories(path.substr(0, path.rfind('/')), 0700));
    ASSERT_TRUE(disk_.write_file(path, text, 0600));
  }
  bool needs_discard() {
    const Result<bool> erased = erase_former_keys(disk_, config_, "");
    EXPECT_TRUE(erased) << erased.error().message;
    return erased && *erased;
  }

  port_sim::Timeline timeline_;
  port_sim::SimClock clock_{timeline_};
  port_sim::SimDisk disk_{1, clock_};
  Config config_;
};

TEST_P(FormerKeysTest, TheDiscardIsDueUntilItsMarkerIsRemoved) {
  config_.data_dir = "/data";
  put("/proc/self/mountinfo", "1 1 8:1 / / rw - ext4 /dev/sda1 rw\n");
  put("/data/agent.json", "{}");
  EXPECT_FALSE(needs_discard());

  put(GetParam(), "a key");
  EXPECT_TRUE(needs_discard());
  EXPECT_FALSE(disk_.stat(GetParam()));
  EXPECT_TRUE(needs_discard());

  ASSERT_TRUE(disk_.remove("/data/discard-pending"));
  EXPECT_FALSE(needs_discard());
}

INSTANTIATE_TEST_SUITE_P(Of,
                         FormerKeysTest,
                         testing::Values("/data/former-server.erasing/pki/ca.key",
                                         "/data/former-server/pki.erasing/ca.key"));

}  // namespace
}  // namespace coracle::daemon
