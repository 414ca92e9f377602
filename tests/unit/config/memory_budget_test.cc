// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/memory_budget.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle {
namespace {

class MemoryBudgetTest : public testing::Test {
 protected:
  MemoryBudgetTest() { write("/proc/meminfo", "MemTotal:        1048576 kB\n"); }
  void write(const std::string& path, std::string_view text) {
    ASSERT_TRUE(disk.make_directories(path.substr(0, path.rfind('/'))));
    ASSERT_TRUE(disk.write_file(path, text, 0644));
  }
  size_t mebibytes() { return memory_budget_bytes(config, disk).value() >> 20; }

  port_sim::World world{1};
  port::Disk& disk = world.machine().disk();
  Config config;
};

TEST_F(MemoryBudgetTest, FollowsTheLowestLimitOfTheCgroupAndItsAncestors) {
  EXPECT_EQ(mebibytes(), 128u);
  write("/proc/self/cgroup", "0::/system.slice/coracle.service\n");
  write("/sys/fs/cgroup/system.slice/coracle.service/memory.max", "max\n");
  write("/sys/fs/cgroup/system.slice/memory.max", "536870912\n");
  EXPECT_EQ(mebibytes(), 64u);
  write("/proc/self/cgroup", "4:memory:/not/visible\n0::/\n");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "268435456\n");
  EXPECT_EQ(mebibytes(), 32u);
}

TEST_F(MemoryBudgetTest, RefusesASizeOutsideItsRange) {
  config.memory_budget = "24Mi";
  EXPECT_EQ(mebibytes(), 24u);
  for (const char* text : {"16M", "2Gi", "16 MB", "-1", "much"}) {
    config.memory_budget = text;
    EXPECT_FALSE(memory_budget_bytes(config, disk)) << text;
  }
}

}  // namespace
}  // namespace coracle
