// SPDX-License-Identifier: GPL-2.0-or-later
// pods/ephemeralcontainers and pods/resize.
#include <gtest/gtest.h>

#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kPod = "/api/v1/namespaces/default/pods/web";

class PodChanges : public ::testing::Test {
 protected:
  void SetUp() override {
    auto made =
        bench.create("/api/v1/namespaces/default/pods",
                     R"({"metadata":{"name":"web"},"spec":{"containers":[{"name":"main",)"
                     R"("image":"a","resources":{"limits":{"cpu":"1","memory":"1Gi"}}}]}})");
    ASSERT_EQ(made->status, 201) << made->body;
  }
  std::unique_ptr<Answer> patch(std::string_view below, std::string_view spec) {
    return bench.call({.method = "PATCH",
                       .path = join({kPod, below}),
                       .body = join({R"({"spec":)", spec, "}"}),
                       .type = "application/strategic-merge-patch+json"});
  }
  Bench bench;
};

TEST_F(PodChanges, AddContainersToLookWith) {
  auto added = patch("/ephemeralcontainers",
                     R"({"ephemeralContainers":[{"name":"look","image":"b","tty":true,)"
                     R"("targetContainerName":"main"}],"nodeName":"elsewhere"})");
  ASSERT_EQ(added->status, 200) << added->body;
  const json::Node spec = added->json()["spec"];
  EXPECT_EQ(spec["ephemeralContainers"].at(0)["imagePullPolicy"].string(), "Always");
  EXPECT_FALSE(spec["nodeName"]);  // one part is taken
  EXPECT_EQ(added->json()["metadata"]["generation"].integer(), 2);
  EXPECT_EQ(bench.merge(kPod, R"({"metadata":{"labels":{"a":"b"}}})")->status, 200);
}

TEST_F(PodChanges, NeverChangeOrRemoveThem) {
  patch("/ephemeralcontainers", R"({"ephemeralContainers":[{"name":"look","image":"b"}]})");
  EXPECT_EQ(patch("/ephemeralcontainers", R"({"ephemeralContainers":null})")->message(),
            "Pod \"web\" is invalid: spec.ephemeralContainers: Forbidden: existing ephemeral "
            "containers \"look\" may not be removed");
  for (const char* bad :
       {R"({"name":"look","image":"c"})", R"({"name":"main","image":"c"})",
        R"({"name":"x","image":"c","ports":[{"containerPort":80}]})",
        R"({"name":"x","image":"c","resources":{"limits":{"cpu":"1"}}})",
        R"({"name":"x","image":"c","targetContainerName":"none"})", R"({"name":"x"})"}) {
    auto answer = patch("/ephemeralcontainers", join({R"({"ephemeralContainers":[)", bad, "]}"}));
    EXPECT_EQ(answer->status, 422) << bad << answer->body;
  }
  auto created =
      bench.create("/api/v1/namespaces/default/pods",
                   R"({"metadata":{"name":"b"},"spec":{"containers":[{"name":"m","image":"a"}],)"
                   R"("ephemeralContainers":[{"name":"x","image":"a"}]}})");
  EXPECT_EQ(created->status, 422);
}

TEST_F(PodChanges, ObeyPodSecurity) {
  bench.merge("/api/v1/namespaces/default",
              R"({"metadata":{"labels":{"pod-security.kubernetes.io/enforce":"baseline"}}})");
  auto added =
      patch("/ephemeralcontainers", R"({"ephemeralContainers":[{"name":"look","image":"b",)"
                                    R"("securityContext":{"privileged":true}}]})");
  EXPECT_EQ(added->status, 403) << added->body;
}

TEST_F(PodChanges, ResizeCpuAndMemoryAlone) {
  const auto resize = [&](std::string_view resources) {
    return patch("/resize", join({R"({"containers":[{"name":"main","image":"z","resources":)",
                                  resources, "}]}"}));
  };
  auto more = resize(R"({"limits":{"memory":"2Gi"},"requests":{"memory":"2Gi"}})");
  ASSERT_EQ(more->status, 200) << more->body;
  const json::Node main = more->json()["spec"]["containers"].at(0);
  EXPECT_EQ(main["resources"]["limits"]["memory"].string(), "2Gi");
  EXPECT_EQ(main["image"].string(), "a");
  for (const auto& [bad, why] :
       {std::pair{R"({"limits":{"memory":null}})", "resource limits cannot be removed"},
        {R"({"limits":{"example.com/a":"1"},"requests":{"example.com/a":"1"}})",
         "only cpu and memory resources are mutable"},
        {R"({"requests":{"cpu":"500m"}})", "Pod QOS Class may not change"}}) {
    auto answer = resize(bad);
    EXPECT_EQ(answer->status, 422) << bad;
    EXPECT_NE(answer->body.find(why), std::string::npos) << answer->body;
  }
  EXPECT_EQ(
      patch("", R"({"containers":[{"name":"main","resources":{"limits":{"cpu":"2"}}}]})")->status,
      422);
}

TEST_F(PodChanges, AResizeKeepsTheContainersAndTheirOrder) {
  const auto replace = [&](std::string_view containers) {
    return bench.merge(join({kPod, "/resize"}),
                       join({R"({"spec":{"containers":[)", containers, "]}}"}));
  };
  EXPECT_EQ(replace(R"({"name":"other","image":"a"})")->message(),
            "Pod \"web\" is invalid: spec.containers[0].name: Forbidden: containers may not be "
            "renamed or reordered on resize");
  EXPECT_EQ(replace(R"({"name":"main","image":"a"},{"name":"b","image":"a"})")->message(),
            "Pod \"web\" is invalid: spec.containers: Forbidden: containers may not be added or "
            "removed on resize");
  EXPECT_EQ(patch("/resize", R"({"initContainers":[{"name":"b","image":"a"}]})")->status, 422);
}

TEST_F(PodChanges, AResizeMayChangeTheResizePolicy) {
  auto answer =
      patch("/resize", R"({"containers":[{"name":"main","resizePolicy":[)"
                       R"({"resourceName":"cpu","restartPolicy":"RestartContainer"}]}]})");
  const json::Node policy = answer->json()["spec"]["containers"].at(0)["resizePolicy"].at(0);
  EXPECT_EQ(policy["restartPolicy"].string(), "RestartContainer") << answer->body;
}

TEST_F(PodChanges, BindingTellsTheZoneAndEndsTheNomination) {
  constexpr std::string_view kBinding =
      R"({"apiVersion":"v1","kind":"Binding","target":{"kind":"Node","name":"n1"}})";
  bench.create("/api/v1/nodes", R"({"metadata":{"name":"n1","labels":{"disk":"ssd",)"
                                R"("topology.kubernetes.io/zone":"hall-3"}}})");
  const auto named =
      bench.merge(join({kPod, "/status"}), R"({"status":{"nominatedNodeName":"n1"}})");
  ASSERT_EQ(named->json()["status"]["nominatedNodeName"].string(), "n1");
  ASSERT_EQ(bench.create(join({kPod, "/binding"}), kBinding)->status, 201);
  const auto bound = bench.get(kPod);
  const json::Node pod = bound->json();
  EXPECT_EQ(json::write(pod["metadata"]["labels"]), R"({"topology.kubernetes.io/zone":"hall-3"})");
  EXPECT_FALSE(pod["status"]["nominatedNodeName"]);
  EXPECT_EQ(pod["status"]["conditions"].first()["observedGeneration"].integer(), 1);

  const auto gated = bench.create("/api/v1/namespaces/default/pods",
                                  apiserver::pod("shy", R"(,"schedulingGates":[{"name":"a/b"}])"));
  ASSERT_EQ(gated->status, 201) << gated->body;
  EXPECT_EQ(gated->json()["status"]["conditions"].first()["observedGeneration"].integer(), 1);
  const auto refused = bench.create("/api/v1/namespaces/default/pods/shy/binding", kBinding);
  EXPECT_EQ(refused->status, 409);
  EXPECT_NE(refused->body.find("has non-empty .spec.schedulingGates"), std::string::npos);
}

TEST_F(PodChanges, AResizeMustFitTheNode) {
  bench.create("/api/v1/nodes",
               R"({"metadata":{"name":"n1"},"status":{"allocatable":{"cpu":"2","memory":"2Gi"}}})");
  bench.create(join({kPod, "/binding"}), R"({"target":{"kind":"Node","name":"n1"}})");
  const auto resize = [&](std::string_view amounts) {
    return patch("/resize", join({R"({"containers":[{"name":"main","resources":{"limits":)",
                                  amounts, R"(,"requests":)", amounts, "}}]}"}));
  };
  auto refused = resize(R"({"cpu":"3","memory":"3Gi"})");
  EXPECT_EQ(refused->message(),
            "pods \"web\" is forbidden: node didn't have enough allocatable resources: cpu, "
            "requested: 3000, allocatable: 2000; memory, requested: 3221225472, allocatable: "
            "2147483648");
  EXPECT_EQ(refused->json()["details"]["causes"].first()["reason"].string(), "NodeCapacity");
  EXPECT_EQ(resize(R"({"cpu":"2","memory":"2Gi"})")->status, 200);
}

}  // namespace
}  // namespace coracle::apiserver
