// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/rotating_log.h"

#include <cstdlib>

#include <gtest/gtest.h>

#include "port/linux/disk.h"

namespace coracle::port_linux {
namespace {

class RotatingLogTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(directory_.data()), nullptr); }
  void TearDown() override { EXPECT_TRUE(disk_.remove_tree(directory_)); }
  std::string content(const char* name) { return *disk_.read_file(directory_ + name, 4096); }

  RealDisk disk_;
  std::string directory_ = ::testing::TempDir() + "log-XXXXXX";
};

TEST_F(RotatingLogTest, KeepsTheNewestLinesInTwoBoundedFiles) {
  RotatingLog log(directory_ + "/log", 200);
  for (int i = 0; i < 100; ++i) {
    log.append("line ");
    log.append(std::to_string(i) + "\n");
  }
  EXPECT_EQ(disk_.list(directory_)->size(), 2u);
  EXPECT_LE(content("/log").size(), 200u);
  EXPECT_LE(content("/log.1").size(), 200u);
  EXPECT_TRUE(content("/log").ends_with("Z line 99\n"));
  EXPECT_EQ(log.last_line(), "line 99");
}

TEST_F(RotatingLogTest, LeavesALinkInItsPlace) {
  ASSERT_TRUE((*disk_.tree(directory_))->make_symlink("target", "log"));
  RotatingLog log(directory_ + "/log", 200);
  for (int i = 0; i < 100; ++i)
    log.write_line("line " + std::to_string(i));
  EXPECT_EQ(*disk_.list(directory_), (std::vector<std::string>{"log", "target"}));
  EXPECT_LE(content("/target").size(), 200u);
  EXPECT_TRUE(content("/target").ends_with("Z line 99\n"));
}

TEST_F(RotatingLogTest, CreatesAFileThatWasRemoved) {
  RotatingLog log(directory_ + "/log", 200);
  log.write_line("before");
  ASSERT_TRUE(disk_.remove(directory_ + "/log"));
  log.write_line("after");
  EXPECT_TRUE(content("/log").ends_with("Z after\n"));
}

}  // namespace
}  // namespace coracle::port_linux
