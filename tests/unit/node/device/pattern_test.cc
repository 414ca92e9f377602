// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/pattern.h"

#include <fnmatch.h>
#include <gtest/gtest.h>

namespace coracle::node {
namespace {

TEST(DevicePattern, MatchesAsTheCLibraryDoes) {
  for (const char* pattern : {"ttyUSB*", "tty*[0-9]", "*", "*B*1", "tty???0", "video[02]",
                              "tty[!S]*", "[a-u]*", "tty[", "tty[]]", "*[-a]", "ttyUSB0", "**0"}) {
    for (const char* name : {"ttyUSB0", "ttyUSB11", "ttyUSB", "ttyS0", "video1", "video2", "tty[",
                             "tty]", "a-", "B"}) {
      EXPECT_EQ(matches_wildcards(pattern, name), ::fnmatch(pattern, name, 0) == 0)
          << pattern << " " << name;
    }
  }
}

TEST(DevicePattern, NamesAnExtendedResource) {
  EXPECT_EQ(parse_device_pattern("serial=/dev/ttyUSB*")->resource, "coracle.io/serial");
  EXPECT_EQ(parse_device_pattern("example.com/x=/dev/a=b")->pattern, "/dev/a=b");
  for (const char* bad : {"serial", "=/dev/x", "a b=/dev/x", "kubernetes.io/x=/dev/x", "x=dev/x",
                          "x=/dev/", "x=/dev/../etc/*", "x=/dev/tty{A,B}", "x=/dev/a,y=/dev/b"})
    EXPECT_FALSE(parse_device_pattern(bad)) << bad;
}

}  // namespace
}  // namespace coracle::node
