// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/stats/kernel_stats.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle::nodeapi {
namespace {

class KernelStatsTest : public testing::Test {
 protected:
  void put(const std::string& path, std::string_view text) {
    ASSERT_TRUE(disk.make_directories(path.substr(0, path.rfind('/')), 0700));
    ASSERT_TRUE(disk.write_file(path, text, 0600));
  }
  void SetUp() override { put("/sys/dev/block/179:2/uevent", "MAJOR=179\nDEVNAME=mmcblk0p2\n"); }
  void expect_io(const CgroupStats& stats) {
    ASSERT_EQ(stats.io.size(), 1u);
    const IoStats& io = stats.io[0];
    EXPECT_EQ(io.device, "/dev/mmcblk0p2");
    EXPECT_EQ(std::tuple(io.read_bytes, io.written_bytes, io.reads, io.writes),
              std::tuple(1u, 2u, 3u, 4u));
  }

  port_sim::Timeline timeline;
  port_sim::SimClock clock{timeline};
  port_sim::SimDisk disk{1, clock};
};

TEST_F(KernelStatsTest, ReadsVersion2) {
  put("/cg/cgroup.controllers", "cpu memory io pids\n");
  put("/cg/c/cpu.stat",
      "usage_usec 30\nuser_usec 20\nsystem_usec 10\nnr_periods 5\nnr_throttled 2\nthrottled_usec "
      "7\n");
  put("/cg/c/memory.current", "5000000000\n");
  put("/cg/c/memory.stat", "anon_thp 9\nanon 100\nfile_mapped 9\nfile 200\ninactive_file 50\n");
  put("/cg/c/memory.events", "oom 4\noom_kill 3\noom_group_kill 0\n");
  put("/cg/c/io.stat", "8:0 \n179:2 rbytes=1 wbytes=2 rios=3 wios=4 dbytes=0 dios=0\n");
  const CgroupStats stats = KernelStats(disk, "/cg").container("/c", true);
  EXPECT_EQ(std::tuple(stats.cpu, stats.cpu_user, stats.cpu_system),
            std::tuple(30000u, 20000u, 10000u));
  EXPECT_EQ(std::tuple(stats.periods, stats.throttled_periods, stats.throttled),
            std::tuple(5u, 2u, 7000u));
  EXPECT_EQ(std::tuple(stats.rss, stats.cache, stats.oom_kills), std::tuple(100u, 200u, 3u));
  EXPECT_EQ(stats.working_set, 4'999'999'950u);
  expect_io(stats);
}

TEST_F(KernelStatsTest, ReadsTheDevicesOfVersion1) {
  put("/cg/blkio/c/blkio.throttle.io_service_bytes",
      "8:0 Read 0\n8:0 Total 0\n179:2 Read 1\n179:2 Write 2\n179:2 Total 3\nTotal 3\n");
  put("/cg/blkio/c/blkio.throttle.io_serviced", "179:2 Read 3\n179:2 Write 4\n");
  expect_io(KernelStats(disk, "/cg").container("/c", false));
}

TEST_F(KernelStatsTest, FindsTheDeviceOfTheDeepestMount) {
  put("/proc/self/mountinfo",
      "1 0 179:1 / / ro\n2 1 179:2 / /my\\040data rw\n3 1 179:3 / /my\\040data/co rw\n");
  put("/sys/dev/block/179:2/stat", "      10 0 20 0     30 0 40 0 0 0 0\n");
  KernelStats kernel(disk, "/cg");
  EXPECT_EQ(kernel.disk_of("/my data/coracle").value_or(IoStats()).written_bytes, 40u * 512);
  EXPECT_FALSE(kernel.disk_of("/var"));
}

}  // namespace
}  // namespace coracle::nodeapi
