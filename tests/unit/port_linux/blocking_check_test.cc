// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/hooks/blocking_check.cc"  // NOLINT(bugprone-suspicious-include): it replaces a weak function

#include <csignal>

#include <gtest/gtest.h>

#include "port/save.h"
#include "tests/unit/port_linux/linux_port.h"

namespace coracle::port_linux {
namespace {

class BlockingCheckDeathTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const struct sigaction by_default {};  // A sanitizer would report the expected aborts.
    ::sigaction(SIGABRT, &by_default, &abort_action_);
    ::unsetenv("CORACLE_BLOCKING_LOG");
    for (const std::string& directory : {data_, run_})
      ASSERT_TRUE(disk_.make_directories(directory));
  }
  void TearDown() override { ::sigaction(SIGABRT, &abort_action_, nullptr); }

  struct sigaction abort_action_ {};
  LinuxPort port_;
  port::Disk& disk_ = port_.disk();
  const std::string data_ = port_.scratch() + "/data";
  const std::string run_ = port_.scratch() + "/run";
};

TEST_F(BlockingCheckDeathTest, TheLoopMayNotUseTheDataDiskOrSyncOrWaitForJobs) {
  const RunningLoop running(data_, run_);
  EXPECT_DEATH(static_cast<void>(disk_.stat(data_ + "/absent")), "blocking call.*stat");
  EXPECT_DEATH(static_cast<void>(disk_.replace_file(run_ + "/file", "", 0600)),
               "blocking call.*sync");
  EXPECT_DEATH(port_.create_queue()->drain(), "blocking call.*drain");
}

TEST_F(BlockingCheckDeathTest, FilesInMemoryAndJobsAreAllowed) {
  ASSERT_EQ(::symlink((run_ + "/file").c_str(), (data_ + "/link").c_str()), 0);
  const RunningLoop running(data_, run_);
  EXPECT_TRUE(disk_.read_file("/proc/self/stat"));
  EXPECT_TRUE(disk_.write_file(data_ + "/link", "text", 0600));
  bool is_saved = false;
  const auto queue = port_.create_queue();
  queue->submit(port::make_save_job(disk_, data_ + "/file", "text",
                                    [&](const Result<>& saved) { is_saved = saved.has_value(); }));
  EXPECT_TRUE(port_.run_until([&] { return is_saved; }, minutes(1)));
  const BlockingScope blocking(BlockingReason::kShutdown);
  EXPECT_TRUE(disk_.remove(data_ + "/file"));
}

}  // namespace
}  // namespace coracle::port_linux
