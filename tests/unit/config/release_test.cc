// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/release.h"

#include <gtest/gtest.h>

namespace coracle {
namespace {

std::string answer(bool server, std::string_view version) {
  const Result<> fits = check_release(server, version);
  return fits ? "welcome" : fits.error().message.substr(fits.error().message.rfind("; ") + 2);
}

// This release is 0.2.
TEST(Release, AdmitsItsNeighbours) {
  EXPECT_EQ(answer(true, "0.2.7"), "welcome");
  EXPECT_EQ(answer(true, "0.3.0"), "welcome") << "servers are upgraded one by one";
  EXPECT_EQ(answer(true, "0.4.0"), "upgrade the servers first");
  EXPECT_EQ(answer(false, "0.2.0"), "welcome");
  EXPECT_EQ(answer(false, "0.3.0"), "upgrade the servers first");
  for (const char* foreign : {"1.1.0", ""})
    EXPECT_EQ(answer(true, foreign), "bring the device to the version of the cluster first");
}

TEST(Release, NamesTheWayFromTheFirstRelease) {
  for (const bool is_server : {true, false})
    EXPECT_EQ(answer(is_server, "0.1.0"),
              "upgrade the cluster to 0.2.0 first, or stop all devices and upgrade them together");
  EXPECT_FALSE(check_release(true, "0.1.0", true)) << "a member that was rolled back";
}

TEST(Release, IsBuildMetadataOfTheKubernetesVersion) {
  EXPECT_EQ(kubernetes_version("0.2.0", "0123456789abcdef"), "v1.36.2+coracle.0.2.0.g01234567");
  EXPECT_EQ(kubernetes_version("0.2.0+a~b_c", "unknown"), "v1.36.2+coracle.0.2.0-a-b-c");
}

}  // namespace
}  // namespace coracle
