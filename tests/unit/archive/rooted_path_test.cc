// SPDX-License-Identifier: GPL-2.0-or-later

#include "archive/rooted_path.h"

#include <map>

#include <gtest/gtest.h>

namespace coracle::node {

namespace {

class RootedPath : public testing::Test {
 protected:
  std::string resolve(std::string_view path, RootEscape escape = RootEscape::kStayInRoot) {
    const auto look_up = [this](const PathEntry& entry) -> Result<SymlinkTarget> {
      EXPECT_EQ(split(entry.path, '/').size(), entry.depth + 1);
      EXPECT_EQ(split(entry.path, '/').back(), entry.name);
      if (entry.name == "unreadable") return fail(Code::kIo, "I/O error");
      return links_.contains(entry.path) ? SymlinkTarget(links_[entry.path]) : SymlinkTarget();
    };
    const Result<std::string> resolved = resolve_below_root(path, escape, look_up);
    return resolved ? *resolved : "error: " + resolved.error().message;
  }

  std::map<std::string, std::string> links_ = {{"lib", "usr/lib"},
                                               {"usr/lib/share", "../share"},
                                               {"var/run", "/run"},
                                               {"var/up", "../../etc"}};
};

TEST_F(RootedPath, CleaningStopsAtTheRoot) {
  EXPECT_EQ(clean_path("./usr//lib/../bin/"), "usr/bin");
  EXPECT_EQ(clean_path("/a/../../../b"), "b");
  EXPECT_EQ(clean_path("a/.."), "");
  EXPECT_EQ(clean_path("..a/.../b.."), "..a/.../b..");
}

TEST_F(RootedPath, AParentIsThatOfTheTargetOfASymlink) {
  EXPECT_EQ(resolve("lib/../bin"), "usr/bin");
  EXPECT_EQ(resolve("lib/share/doc", RootEscape::kRefuse), "usr/share/doc");
}

TEST_F(RootedPath, ASymlinkNeverLeavesTheRoot) {
  EXPECT_EQ(resolve("var/run/lock"), "run/lock");
  EXPECT_EQ(resolve("var/up/passwd"), "etc/passwd");
  for (const char* path : {"var/run/lock", "var/up/passwd"})
    EXPECT_EQ(resolve(path, RootEscape::kRefuse), "error: a symbolic link leaves the root");
}

TEST_F(RootedPath, FortySymlinksAreFollowed) {
  for (int i = 0; i <= 40; ++i)
    links_[std::to_string(i)] = std::to_string(i + 1);
  EXPECT_EQ(resolve("1"), "41");
  EXPECT_EQ(resolve("0"), "error: too many levels of symlinks");
}

TEST_F(RootedPath, AFailedLookUpIsNotSkipped) {
  EXPECT_EQ(resolve("unreadable/../a"), "error: I/O error");
}

}  // namespace

}  // namespace coracle::node
