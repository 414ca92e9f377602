// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/io/archive_file.h"

#include <cstdlib>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include "port/linux/machine.h"

namespace coracle::cli {
namespace {

struct ArchiveOutputTest : ::testing::Test {
  void SetUp() override {
    ASSERT_NE(::mkdtemp(directory.data()), nullptr);
    ASSERT_TRUE(disk.make_directories(directory + "/old"));
    ASSERT_TRUE(disk.write_file(file(), "good", 0600));
  }
  void TearDown() override { static_cast<void>(disk.remove_tree(directory)); }
  std::string file() const { return directory + "/old/good.backup"; }
  std::string link(const std::string& name, const std::string& target) const {
    std::string path = directory + "/" + name;
    EXPECT_EQ(::symlink(target.c_str(), path.c_str()), 0);
    return path;
  }
  void write(const std::string& path, bool completes) {
    ArchiveOutput output(path);
    ASSERT_TRUE(output.open());
    ASSERT_TRUE(output.write("new"));
    ASSERT_TRUE(!completes || output.commit(disk));
  }

  std::string directory = ::testing::TempDir() + "archive-XXXXXX";
  port_linux::Machine machine;
  port::Disk& disk = machine.disk();
};

TEST_F(ArchiveOutputTest, AFileBehindLinksIsReplacedOnlyByACompleteOne) {
  const std::string latest = link("latest", link("relative", "old/good.backup"));
  write(latest, false);
  EXPECT_EQ(*disk.read_file(file()), "good");
  EXPECT_EQ(disk.list(directory + "/old")->size(), 1u);
  write(latest, true);
  EXPECT_EQ(*disk.read_file(file()), "new");
  struct stat found {};
  EXPECT_TRUE(::lstat(latest.c_str(), &found) == 0 && S_ISLNK(found.st_mode));
}

TEST_F(ArchiveOutputTest, AnOpenDescriptorIsWrittenTo) {
  const port_linux::Fd open(::open(file().c_str(), O_RDWR | O_CLOEXEC));
  write(link("stdout", "/proc/self/fd/" + std::to_string(open.get())), true);
  std::string text(3, '\0');
  EXPECT_EQ(::pread(open.get(), text.data(), text.size(), 0), 3);
  EXPECT_EQ(text, "new");
}

}  // namespace
}  // namespace coracle::cli
