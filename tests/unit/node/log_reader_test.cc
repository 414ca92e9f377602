// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/logs/log_reader.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "port/sim/world.h"

namespace coracle::node {
namespace {

TEST(LogReader, MissesNothingWhenFilesRotateMeanwhile) {
  port_sim::World world{3};
  port::Disk& disk = world.machine().disk();
  int next = 0;
  const auto write = [&](const std::string& path, int lines) {
    std::string text;
    for (int i = 0; i < lines; i++)
      text += join({"2026-01-01T00:00:00Z stdout F ", std::to_string(next++), "\n"});
    ASSERT_TRUE(disk.write_file(path, text, 0600));
  };
  ASSERT_TRUE(disk.make_directories("/l", 0700));
  write("/l/log.2", 2000);
  write("/l/log.1", 2001);
  write("/l/log", 2002);
  LogReader reader(disk, "/l/log", {});
  ASSERT_TRUE(reader.open());
  std::string text;
  ASSERT_TRUE(reader.read(text, 1000));
  for (const int number : {2, 1, 0}) {
    const std::string from = number == 0 ? "/l/log" : join({"/l/log.", std::to_string(number)});
    ASSERT_TRUE(disk.rename(from, join({"/l/log.", std::to_string(number + 1)})));
  }
  write("/l/log", 3);
  while (*reader.read(text, 1000)) {
  }
  std::string all;
  for (int i = 0; i < next; i++)
    all += join({std::to_string(i), "\n"});
  EXPECT_EQ(text.size(), all.size());
  EXPECT_TRUE(text == all);
}

}  // namespace
}  // namespace coracle::node
