// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kClaims = "/api/v1/namespaces/default/persistentvolumeclaims";
constexpr std::string_view kVolumes = "/api/v1/persistentvolumes";

std::string controlled(std::string_view name, std::string_view owner_uid, std::string_view spec) {
  return join({R"({"metadata":{"name":")", name,
               R"(","ownerReferences":[{"apiVersion":"example.com/v1","kind":"Owner",)",
               R"("name":"owner","controller":true,"uid":")", owner_uid, R"("}]},"spec":)", spec,
               "}"});
}

std::string bound_pod(std::string_view name, std::string_view owner_uid) {
  return controlled(name, owner_uid, R"({"nodeName":"a","containers":[{"name":"c","image":"i"}]})");
}

std::string claim(std::string_view name, std::string_view pod_uid) {
  return controlled(
      name, pod_uid,
      R"({"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Mi"}}})");
}

std::string volume(std::string_view name, std::string_view claim_uid) {
  return join({R"({"metadata":{"name":")", name,
               R"("},"spec":{"accessModes":["ReadWriteOnce"],"capacity":{"storage":"1Mi"},)",
               R"("hostPath":{"path":"/a"},"claimRef":{"namespace":"default","name":"c","uid":")",
               claim_uid, R"("}}})"});
}

class MemoryShortageTest : public testing::Test {
 protected:
  std::string uid_of_created(std::string_view path, const std::string& body) {
    const auto answer = bench_.create(path, body);
    EXPECT_EQ(answer->status, 201) << answer->body;
    return std::string(answer->json()["metadata"]["uid"].string());
  }
  bool is_refused(std::string_view path, const std::string& body) {
    return bench_.create(path, body)->message().ends_with("no memory");
  }
  void lose_pod() {
    uid_of_created(kPods, bound_pod("lost", "set"));
    bench_.merge(join({kPods, "/lost/status"}),
                 R"({"status":{"startTime":"2026-01-01T00:00:00Z"}})");
    bench_.server->refuse_creates("no memory");
    EXPECT_TRUE(is_refused(kPods, bound_pod("early", "set")));
    EXPECT_EQ(bench_.remove(join({kPods, "/lost?gracePeriodSeconds=0"}))->status, 200);
  }

  Bench bench_;
};

TEST_F(MemoryShortageTest, ALostPodIsReplacedOnceAndOnlyByItsController) {
  lose_pod();
  EXPECT_TRUE(is_refused(kPods, bound_pod("foreign", "other-set")));
  uid_of_created(kPods, bound_pod("replacement", "set"));
  EXPECT_TRUE(is_refused(kPods, bound_pod("second", "set")));
}

TEST_F(MemoryShortageTest, OnlyAReplacementGetsClaimsAndVolumes) {
  lose_pod();
  const std::string pod_uid = uid_of_created(kPods, bound_pod("replacement", "set"));
  EXPECT_TRUE(is_refused(kClaims, claim("foreign", "other-pod")));
  const std::string claim_uid = uid_of_created(kClaims, claim("c", pod_uid));
  EXPECT_TRUE(is_refused(kVolumes, volume("foreign", "other-claim")));
  uid_of_created(kVolumes, volume("v", claim_uid));
}

}  // namespace
}  // namespace coracle::apiserver
