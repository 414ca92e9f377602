// SPDX-License-Identifier: GPL-2.0-or-later
// A directory as the place of backups, which several programs write.
#include <gtest/gtest.h>

#include "backup/api/mounts.h"
#include "backup/api/target.h"
#include "port/sim/world.h"

namespace coracle::backup {
namespace {

struct DirectoryTest : ::testing::Test {
  DirectoryTest() { EXPECT_TRUE(disk.make_directories("/usb")); }
  Result<> write(std::string_view name, std::string_view text) {
    return TRY(open_store({.directory = "/usb"}, {disk, queue->context(), Wall{}, {}}))
        ->put_small(name, text);
  }

  port_sim::World world{1};
  port::Disk& disk = world.machine().disk();
  const std::unique_ptr<port::InterruptibleQueue> queue =
      world.machine().queues().create_interruptible("test");
};

TEST_F(DirectoryTest, OnlyAnUploadThatHasStoppedIsRemoved) {
  ASSERT_TRUE(disk.write_file("/usb/.coracle-upload-1", "cut off by a power cut", 0600));
  ASSERT_TRUE(disk.tree("/usb").value()->set_modified(".coracle-upload-1", Wall() + minutes(-11)));
  ASSERT_TRUE(disk.write_file("/usb/.coracle-upload-2", "being written", 0600));
  ASSERT_TRUE(write("file", "whole"));
  EXPECT_EQ(*disk.list("/usb"), (std::vector<std::string>{".coracle-upload-2", "file"}));
  EXPECT_EQ(*disk.read_file("/usb/file"), "whole");
}

TEST_F(DirectoryTest, ARecordOfTheMountThatCannotBeReadRefuses) {
  EXPECT_TRUE(check_disk_is_still_mounted(disk, "/usb", "/missing"));
  ASSERT_TRUE(disk.make_directories("/unreadable"));
  EXPECT_FALSE(check_disk_is_still_mounted(disk, "/usb", "/unreadable"));
}

}  // namespace
}  // namespace coracle::backup
