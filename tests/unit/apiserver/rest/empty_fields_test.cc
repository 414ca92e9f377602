// SPDX-License-Identifier: GPL-2.0-or-later
// Empty and absent fields that upstream accepts or completes.
#include <gtest/gtest.h>

#include "api/schema/zero_values.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

TEST(EmptyFields, OfAJobAreAccepted) {
  Bench bench;
  auto made = bench.create(
      "/apis/batch/v1/namespaces/default/jobs",
      R"({"metadata":{"name":"j"},"spec":{"selector":{},"completionMode":"Indexed","completions":2,)"
      R"("successPolicy":{"rules":[{"succeededCount":0}]},"template":{"spec":{)"
      R"("restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}}})");
  ASSERT_EQ(made->status, 201) << made->body;
  EXPECT_EQ(made->json()["spec"]["selector"]["matchLabels"]["batch.kubernetes.io/controller-uid"]
                .string(),
            made->json()["metadata"]["uid"].string());
}

TEST(EmptyFields, ADataSourceWithoutAKindIsDropped) {
  Bench bench;
  auto made = bench.create("/api/v1/namespaces/default/persistentvolumeclaims",
                           R"({"metadata":{"name":"c"},"spec":{"dataSource":{},"accessModes":)"
                           R"(["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}})");
  ASSERT_EQ(made->status, 201) << made->body;
  EXPECT_FALSE(made->json()["spec"]["dataSource"]);
  EXPECT_FALSE(made->json()["spec"]["dataSourceRef"]);
}

TEST(EmptyFields, OnlyANewImageVolumeGetsAPullPolicy) {
  const auto policy = [](std::string_view reference, std::string_view stored) {
    json::Tree trees[2];
    const auto pod_with = [](json::Tree& tree, std::string_view image) {
      const json::Node made = tree.make_object();
      made.object("spec").array("volumes").append_object().object("image").set("reference", image);
      return made;
    };
    const json::Node object = pod_with(trees[0], reference);
    api::settle_zero_values(*api::kPod.message, object,
                            stored.empty() ? json::Node() : pod_with(trees[1], stored));
    return std::string(object["spec"]["volumes"].first()["image"]["pullPolicy"].string());
  };
  EXPECT_EQ(policy("data:1", {}), "IfNotPresent");
  EXPECT_EQ(policy("data", "data:1"), "Always");
  EXPECT_EQ(policy("data", "data"), "");
}

}  // namespace
}  // namespace coracle::apiserver
