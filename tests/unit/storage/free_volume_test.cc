// SPDX-License-Identifier: GPL-2.0-or-later
// Which of the free volumes a claim gets.
#include <gtest/gtest.h>

#include "api/pod/claims.h"
#include "base/bytes.h"
#include "tests/unit/controllers/cluster.h"

namespace coracle::controllers {
namespace {

class FreeVolumeTest : public ::testing::Test {
 protected:
  // It is named after its size.
  void put_volume(std::string_view size, std::string_view zone) {
    json::Tree tree;
    const std::string text =
        join({R"({"metadata":{"name":")", size, R"(","labels":{"zone":")", zone,
              R"("}},"spec":{"accessModes":["ReadWriteOnce"],"capacity":{"storage":")", size,
              R"("}},"status":{"phase":"Available"}})"});
    cluster_.put(api::kPersistentVolume, *tree.parse(text));
  }
  std::string volume_for(std::string_view size, std::string_view more_spec = "") {
    json::Tree tree;
    const std::string text =
        join({R"({"metadata":{"uid":"u"},"spec":{"accessModes":["ReadWriteOnce"],)",
              R"("resources":{"requests":{"storage":")", size, R"("}})", more_spec, "}}"});
    const api::ObjectRef found = api::find_free_volume(cluster_, *tree.parse(text));
    return found ? std::string(found->name()) : "none";
  }

 private:
  testing::Cluster cluster_{Wall()};
};

TEST_F(FreeVolumeTest, AClaimGetsTheSmallestThatFits) {
  for (const std::string_view size : {"900", "99", "130", "101"})
    put_volume(size, "a");
  EXPECT_EQ(volume_for("100"), "101");
  EXPECT_EQ(volume_for("131"), "900");
  EXPECT_EQ(volume_for("901"), "none");
}

TEST_F(FreeVolumeTest, TheVolumesOfAllValuesOfASelectorAreCompared) {
  put_volume("900", "a");
  put_volume("200", "b");
  put_volume("800", "c");
  put_volume("100", "d");
  EXPECT_EQ(volume_for("100", R"(,"selector":{"matchExpressions":[)"
                              R"({"key":"zone","operator":"In","values":["a","b","c"]}]})"),
            "200");
}

}  // namespace
}  // namespace coracle::controllers
