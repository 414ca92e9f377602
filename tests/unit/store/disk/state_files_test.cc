// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/state_files.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle::store {
namespace {

// The seed decides which unsynced blocks a power cut keeps.
TEST(StateFilesTest, TheCurrentFileIsCompleteAfterAPowerCut) {
  const std::string content(65536, 'n');
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    port_sim::World world(seed);
    port_sim::SimDisk& disk = world.machine().disk();
    ASSERT_TRUE(disk.make_directories("/store", 0700));
    ASSERT_TRUE(disk.replace_file("/store/state.db", "old", 0600));
    ASSERT_TRUE(disk.sync_file_system("/store"));
    ASSERT_TRUE(disk.write_file("/store/state.2.db", content, 0600));

    ASSERT_TRUE(make_current(disk, "/store/state.2.db"));
    disk.power_off();
    disk.power_on();

    const Result<std::string> current = current_state("/store", disk);
    ASSERT_TRUE(current);
    EXPECT_EQ(*current, "/store/state.2.db");
    const Result<std::string> found = disk.read_file(*current, content.size());
    ASSERT_TRUE(found);
    EXPECT_TRUE(*found == content);
  }
}

}  // namespace
}  // namespace coracle::store
