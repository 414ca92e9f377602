// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/save.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle::port_sim {
namespace {

std::string contents(port::Disk& disk) {
  std::string all;
  for (const char* path : {"/data/a", "/data/pki/b", "/data/pki/c"}) {
    const Result<std::string> text = disk.read_file(path);
    all += (text ? *text : "none") + " ";
  }
  return all;
}

TEST(Save, APowerCutAtAnyStepLeavesAllOldOrAllNewFiles) {
  size_t cuts = 0;
  for (uint64_t seed = 1; seed <= 40; seed++) {
    for (uint64_t step = 1;; step++) {
      World world(seed);
      SimDisk& disk = world.machine().disk();
      ASSERT_TRUE(disk.make_directories("/data/pki", 0700));
      ASSERT_TRUE(port::save(disk, {"/data", {{"/data/a", "a1"}, {"/data/pki/c", "c1"}}}));
      disk.faults().power_off_at = disk.platter().operations() + step;
      const bool is_saved =
          port::save(disk,
                     {"/data", {{"/data/a", "a2"}, {"/data/pki/b", "b2"}, {"/data/pki/c", {}}}})
              .has_value();
      disk.power_off();
      disk.power_on();
      ASSERT_TRUE(port::recover_save(disk, "/data"));
      const std::string found = contents(disk);
      ASSERT_TRUE(found == "a2 b2 none " || (!is_saved && found == "a1 none c1 "))
          << found << "seed " << seed << " step " << step;
      if (is_saved) break;
      cuts++;
    }
  }
  EXPECT_GT(cuts, 200u);
}

}  // namespace
}  // namespace coracle::port_sim
