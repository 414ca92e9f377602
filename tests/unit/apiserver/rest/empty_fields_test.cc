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

TEST(EmptyFields, OnlyAJobWithoutLabelsGetsThoseOfItsPods) {
  Bench bench;
  const auto labels = [&](std::string_view own) {
    auto made = bench.create(
        "/apis/batch/v1/namespaces/default/jobs?dryRun=All",
        join({R"({"metadata":{"name":"j","labels":)", own,
              R"(},"spec":{"template":{"metadata":{"labels":{"a":"b"}},"spec":{)"
              R"("restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}}})"}));
    return made->json()["metadata"]["labels"].size();
  };
  EXPECT_EQ(labels("{}"), 5u);
  EXPECT_EQ(labels(R"({"a":"b"})"), 1u);
}

TEST(EmptyFields, OnlyAStatefulSetWithoutAStrategyGetsAPartition) {
  Bench bench;
  const auto strategy = [&](std::string_view given) {
    auto made = bench.create(
        "/apis/apps/v1/namespaces/default/statefulsets?dryRun=All",
        join(
            {R"({"metadata":{"name":"s"},"spec":{"updateStrategy":)", given,
             R"(,"selector":{"matchLabels":{"a":"b"}},"template":{"metadata":{"labels":{"a":"b"}},)"
             R"("spec":{"containers":[{"name":"c","image":"i"}]}}}})"}));
    return json::write(made->json()["spec"]["updateStrategy"]);
  };
  EXPECT_EQ(strategy("{}"), R"({"type":"RollingUpdate","rollingUpdate":{"partition":0}})");
  EXPECT_EQ(strategy(R"({"type":"RollingUpdate"})"), R"({"type":"RollingUpdate"})");
}

}  // namespace
}  // namespace coracle::apiserver
