// SPDX-License-Identifier: GPL-2.0-or-later
// What the holder of an agent's certificate can do. tests/access compares much more with upstream;
// these cases need no upstream server, and include the rules that only Coracle has.
#include <memory>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kSecrets = "/api/v1/namespaces/default/secrets";
constexpr std::string_view kClaims = "/api/v1/namespaces/default/persistentvolumeclaims";
constexpr std::string_view kOwnNode = "/api/v1/nodes/n1";

class NodeAccess : public testing::Test {
 protected:
  NodeAccess() {
    node_uid_ = uid_of(*bench_.create("/api/v1/nodes", R"({"metadata":{"name":"n1",
        "labels":{"node-role.kubernetes.io/edge":""},
        "annotations":{"coracle.io/identity":"a"}}})"));
    bench_.create(kSecrets, R"({"metadata":{"name":"s"}})");
  }

  static std::string uid_of(Answer& answer) {
    EXPECT_EQ(answer.status, 201) << answer.body;
    return std::string(answer.json()["metadata"]["uid"].string());
  }
  int as_node(std::string_view method, std::string_view path, std::string_view body = {}) {
    const std::string_view type = method == "PATCH" ? "application/merge-patch+json" : "";
    const std::unique_ptr<Answer> answer = bench_.call({.method = method,
                                                        .path = path,
                                                        .body = body,
                                                        .type = type,
                                                        .user = "system:node:n1",
                                                        .groups = groups_});
    return answer->status;
  }
  std::string mirror_pod(std::string_view more) const {
    return join(
        {R"({"metadata":{"generateName":"m","annotations":{"kubernetes.io/config.mirror":""},
        "ownerReferences":[{"apiVersion":"v1","kind":"Node","name":"n1","controller":true,"uid":")",
         node_uid_, R"("}]},"spec":{"nodeName":"n1",
        "containers":[{"name":"c","image":"i"}])",
         more, "}}"});
  }

  Bench bench_;
  std::string node_uid_;
  std::vector<std::string> groups_{"system:nodes", "coracle:identity:a"};
};

TEST_F(NodeAccess, AMirrorPodMayReferToNothing) {
  EXPECT_EQ(as_node("POST", kPods, mirror_pod(R"(,"volumes":[{"name":"v","emptyDir":{}}])")), 201);
  for (
      const std::string_view reference : {
          R"(,"serviceAccountName":"default")",
          R"(,"serviceAccount":"default")",
          R"(,"imagePullSecrets":[{"name":"s"}])",
          R"(,"volumes":[{"name":"v","secret":{"secretName":"s"}}])",
          R"(,"volumes":[{"name":"v","configMap":{"name":"s"}}])",
          R"(,"volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"s"}}])",
          R"(,"volumes":[{"name":"v","projected":{"sources":[{"secret":{"name":"s"}}]}}])",
          R"(,"volumes":[{"name":"v","projected":{"sources":[{"serviceAccountToken":{"path":"t"}}]}}])",
          R"(,"initContainers":[{"name":"i","image":"i","envFrom":[{"secretRef":{"name":"s"}}]}])",
          R"(,"initContainers":[{"name":"i","image":"i","envFrom":[{"configMapRef":{"name":"s"}}]}])",
      }) {
    EXPECT_EQ(as_node("POST", kPods, mirror_pod(reference)), 403) << reference;
  }
  EXPECT_EQ(as_node("GET", join({kSecrets, "/s"})), 403);
}

// Such as one that a node created before the servers were upgraded.
TEST_F(NodeAccess, AStoredMirrorPodGivesNoAccessAndStaysAMirrorPod) {
  bench_.create(kMaps, config_map("m"));
  const auto made =
      bench_.create(kPods, mirror_pod(R"(,"volumes":[{"name":"v","configMap":{"name":"m"}}])"));
  ASSERT_EQ(made->status, 201) << made->body;
  const std::string status =
      join({kPods, "/", made->json()["metadata"]["name"].string(), "/status"});
  EXPECT_EQ(as_node("PATCH", status, R"({"metadata":{"annotations":null}})"), 422);
  EXPECT_EQ(as_node("GET", join({kMaps, "/m"})), 403);
}

TEST_F(NodeAccess, ANodeSetsOnlyLabelsThatDescribeIt) {
  const auto label = [&](std::string_view labels) {
    return as_node("PATCH", kOwnNode, join({R"({"metadata":{"labels":{)", labels, "}}}"}));
  };
  EXPECT_EQ(label(R"("example.com/bus":"can","topology.kubernetes.io/zone":"roof")"), 200);
  EXPECT_EQ(label(R"("node-role.kubernetes.io/edge":"")"), 200) << "it is there already";
  EXPECT_EQ(label(R"("node-role.kubernetes.io/edge":null)"), 403);
  EXPECT_EQ(label(R"("node-role.kubernetes.io/control-plane":"")"), 403);
  EXPECT_EQ(label(R"("a.node-restriction.kubernetes.io/b":"c")"), 403);
  EXPECT_EQ(label(R"("a.k8s.io/b":"c")"), 403);
  EXPECT_EQ(label(R"("node-role.kubernetes.io/worker":"")"), 403);
}

TEST_F(NodeAccess, AnAgentOfTheFirstReleaseIsRefusedUntilItIsUpgraded) {
  constexpr std::string_view kLeases =
      "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
  constexpr std::string_view kOld =
      R"({"status":{"nodeInfo":{"kubeletVersion":"v1.36.2+coracle"}}})";
  const std::string status = join({kOwnNode, "/status"});
  bench_.create("/api/v1/namespaces", R"({"metadata":{"name":"kube-node-lease"}})");
  bench_.merge(status, kOld);
  EXPECT_EQ(as_node("POST", kLeases, R"({"metadata":{"name":"n1"}})"), 403);
  EXPECT_EQ(as_node("PATCH", status, R"({"status":{"phase":"Running"}})"), 403);
  EXPECT_EQ(as_node("PATCH", kOwnNode, R"({"metadata":{"labels":{"a":"b"}}})"), 200);
  EXPECT_EQ(as_node("PATCH", status,
                    R"({"status":{"nodeInfo":{"kubeletVersion":"v1.36.2+coracle.0.2.0"}}})"),
            200);
  EXPECT_EQ(as_node("POST", kLeases, R"({"metadata":{"name":"n1"}})"), 201);
}

TEST_F(NodeAccess, ANodeCannotChangeWhichDeviceHoldsItsName) {
  for (const std::string& path : {std::string(kOwnNode), join({kOwnNode, "/status"})}) {
    for (const std::string_view note :
         {R"("coracle.io/identity":null)", R"("coracle.io/identity":"b")",
          R"("coracle.io/instance":"b")"}) {
      EXPECT_EQ(as_node("PATCH", path, join({R"({"metadata":{"annotations":{)", note, "}}}"})),
                403);
    }
    EXPECT_EQ(as_node("PATCH", path, R"({"metadata":{"annotations":{"a":"b"}}})"), 200);
  }
}

TEST_F(NodeAccess, PodStatusChangesNoLabelsAndShowsNoForeignPods) {
  bench_.create(kPods, pod("own", R"(,"nodeName":"n1")"));
  bench_.create(kPods, pod("foreign", R"(,"nodeName":"n2")"));
  const std::string own = join({kPods, "/own/status"});
  EXPECT_EQ(as_node("PATCH", own, R"({"status":{"message":"m"}})"), 200);
  EXPECT_EQ(as_node("PATCH", own, R"({"metadata":{"labels":{"app":"bank"}}})"), 403);
  EXPECT_EQ(as_node("GET", join({kPods, "/foreign/status"})), 403);
  EXPECT_EQ(as_node("PATCH", join({kPods, "/foreign/status"}), "{}"), 403);
}

TEST_F(NodeAccess, TokensAreForTheAudiencesOfItsOwnPods) {
  const std::string uid = uid_of(*bench_.create(kPods, pod("p", R"(,"nodeName":"n1","volumes":[
      {"name":"v","projected":{"sources":[{"serviceAccountToken":{"path":"t","audience":"vault"}}]}}])")));
  const auto token = [&](std::string_view audiences, std::string_view bound_uid) {
    return as_node("POST", "/api/v1/namespaces/default/serviceaccounts/default/token",
                   join({R"({"spec":{"audiences":[)", audiences, R"(],"boundObjectRef":{
                       "apiVersion":"v1","kind":"Pod","name":"p","uid":")",
                         bound_uid, R"("}}})"}));
  };
  EXPECT_EQ(token("", uid), 201);
  EXPECT_EQ(token(R"("vault")", uid), 201);
  EXPECT_EQ(token(R"("bank")", uid), 403);
  EXPECT_EQ(token(R"("vault","bank")", uid), 403);
  EXPECT_EQ(token("", ""), 403);
  EXPECT_EQ(token("", "another"), 403);
}

TEST_F(NodeAccess, TheManySecretsOfAPodAreReadableByItsNodeAloneAndUntilItIsGone) {
  const auto create = [&](int count) {
    std::string list = R"({"name":"s"})";
    for (int at = 1; at < count; ++at)
      list += join({R"(,{"name":"s)", std::to_string(at), "\"}"});
    return bench_.create(kPods, join({R"({"metadata":{"name":"p"},"spec":{"nodeName":"n1",
        "containers":[{"name":"c","image":"i"}],"imagePullSecrets":[)",
                                      list, "]}}"}));
  };
  EXPECT_NE(create(1025)->message().find("at most 1024 Secrets"), std::string_view::npos);
  ASSERT_EQ(create(1000)->status, 201);
  const std::string secret = join({kSecrets, "/s"});
  for (int round = 0; round < 2; ++round)
    EXPECT_EQ(as_node("GET", secret), 200);
  EXPECT_EQ(as_node("GET", "/api/v1/namespaces/default/configmaps/s"), 403);
  EXPECT_EQ(as_node("GET", "/api/v1/namespaces/kube-system/secrets/s"), 403);
  bench_.create("/api/v1/nodes",
                R"({"metadata":{"name":"n2","annotations":{"coracle.io/identity":"a"}}})");
  EXPECT_EQ(bench_.call({.path = secret, .user = "system:node:n2", .groups = groups_})->status,
            403);
  bench_.remove(join({kPods, "/p?gracePeriodSeconds=0"}));
  EXPECT_EQ(as_node("GET", secret), 403);
}

TEST_F(NodeAccess, ANodeReadsTheClaimOfAnEphemeralVolume) {
  constexpr std::string_view kSpec =
      R"("spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1"}}})";
  uid_of(*bench_.create(kClaims, join({R"({"metadata":{"name":"p-scratch"},)", kSpec, "}"})));
  EXPECT_EQ(as_node("GET", join({kClaims, "/p-scratch"})), 403);
  uid_of(*bench_.create(kPods, pod("p", join({R"(,"nodeName":"n1","volumes":[{"name":"scratch",
      "ephemeral":{"volumeClaimTemplate":{)",
                                              kSpec, "}}}]"}))));
  EXPECT_EQ(as_node("GET", join({kClaims, "/p-scratch"})), 200);
}

TEST(Access, ResourceNamesCoverAListThatSelectsTheName) {
  Bench bench;
  constexpr std::string_view kRbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/";
  bench.create(join({kRbac, "roles"}), R"({"metadata":{"name":"r"},"rules":[{"apiGroups":[""],
      "resources":["configmaps"],"resourceNames":["one"],"verbs":["*"]}]})");
  bench.create(join({kRbac, "rolebindings"}), R"({"metadata":{"name":"r"},
      "roleRef":{"kind":"Role","name":"r"},"subjects":[{"kind":"User","name":"ann"}]})");
  bench.create(kMaps, config_map("one"));
  bench.create(kMaps, config_map("two"));
  const auto ask = [&](std::string_view method, std::string_view query) {
    return bench.call(
        {.method = method, .path = join({kMaps, query}), .user = "ann", .groups = {}});
  };
  const auto listed = ask("GET", "?fieldSelector=metadata.name%3Done");
  EXPECT_EQ(listed->json()["items"].size(), 1U) << listed->body;
  EXPECT_EQ(ask("GET", "?fieldSelector=metadata.name%3Done&watch=1&timeoutSeconds=1")->status, 200);
  EXPECT_EQ(ask("GET", "?fieldSelector=metadata.name%3Dtwo")->status, 403);
  EXPECT_EQ(ask("GET", "?fieldSelector=metadata.name!%3Done")->status, 403);
  EXPECT_EQ(ask("GET", "")->status, 403);
  EXPECT_EQ(ask("DELETE", "?fieldSelector=metadata.name%3Done")->status, 403);
}

TEST(Access, BuiltInGrantsDoNotConfuseUsersWithGroups) {
  Bench bench;
  EXPECT_EQ(bench.call({.path = kSecrets, .user = "system:masters", .groups = {}})->status, 403);
  EXPECT_EQ(bench.call({.path = kSecrets, .groups = {"system:kube-scheduler"}})->status, 403);
}

TEST(Pods, SetNoSysctlsInNamespacesOfTheHost) {
  Bench bench;
  const auto create = [&](std::string_view shared, std::string_view sysctl) {
    const std::string more = join({",\"", shared, R"(":true,"securityContext":{"sysctls":[
        {"value":"1","name":")",
                                   sysctl, "\"}]}"});
    return bench.create(join({kPods, "?dryRun=All"}), pod("p", more))->status;
  };
  EXPECT_EQ(create("hostIPC", "kernel.shm_rmid_forced"), 422);
  EXPECT_EQ(create("hostIPC", "fs/mqueue/msg_max"), 422);
  EXPECT_EQ(create("hostNetwork", "net.ipv4.tcp_syncookies"), 422);
  EXPECT_EQ(create("hostNetwork", "kernel.shm_rmid_forced"), 201);
  EXPECT_EQ(create("hostIPC", "net.ipv4.tcp_syncookies"), 201);
}

}  // namespace
}  // namespace coracle::apiserver
