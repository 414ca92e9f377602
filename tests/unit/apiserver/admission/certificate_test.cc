// SPDX-License-Identifier: GPL-2.0-or-later
// Requests for certificates: who asks, who approves, who signs.
#include <gtest/gtest.h>

#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

// openssl req -new -subj ... | base64
constexpr std::string_view kJane =  // /O=dev/CN=jane
    "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIWU1IOENBUUF3SFRFTU1Bb0dBMVVFQ2d3RFpHVj"
    "JNUTB3Q3dZRFZRUUREQVJxWVc1bE1Ga3dFd1lIS29aSQp6ajBDQVFZSUtvWkl6ajBEQVFjRFFnQUVwVVgxWUlRRmZo"
    "b1FONXlyQkpoZE50Q3V2SEFSbDJSZ0w3SDdYdkhFClQzS3VtTE9vbU9LbHJYQncyZ1hUL3NmcDJQck00R2twVmU1SD"
    "UxQW9QWjFzYzZBQU1Bb0dDQ3FHU000OUJBTUMKQTBrQU1FWUNJUUMxL1FRVnlkU1dLRUVzV1cybWR3di9QWGRIcHNr"
    "UVY1MDlBdG93Z2VmZmRnSWhBTXhTdGx5NwpqYXlLUVhOaFA4Wm5ZM1FXZkZpRG5vV1hLdEJHQmlkamsyS04KLS0tLS"
    "1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==";
constexpr std::string_view kRoot =  // /O=system:masters/CN=root
    "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIa01JR0tBZ0VBTUNneEZ6QVZCZ05WQkFvTURuTj"
    "VjM1JsYlRwdFlYTjBaWEp6TVEwd0N3WURWUVFEREFSeQpiMjkwTUZrd0V3WUhLb1pJemowQ0FRWUlLb1pJemowREFR"
    "Y0RRZ0FFcFVYMVlJUUZmaG9RTjV5ckJKaGROdEN1CnZIQVJsMlJnTDdIN1h2SEVUM0t1bUxPb21PS2xyWEJ3MmdYVC"
    "9zZnAyUHJNNEdrcFZlNUg1MUFvUFoxc2M2QUEKTUFvR0NDcUdTTTQ5QkFNQ0Ewa0FNRVlDSVFEUjgwTFFWZysyem0r"
    "WE9RT0pDeVBWMjBsYkRjUFliRmhJaDBtSwpPYU9pR1FJaEFLNkthQWw0ZnlqdnNieXdkR2w3QU4walFaWXNsUTUvTU"
    "xJcE1HZmFjWCtwCi0tLS0tRU5EIENFUlRJRklDQVRFIFJFUVVFU1QtLS0tLQo=";
constexpr std::string_view kNode =  // /O=system:nodes/CN=system:node:n1
    "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIck1JR1NBZ0VBTURBeEZUQVRCZ05WQkFvTURITj"
    "VjM1JsYlRwdWIyUmxjekVYTUJVR0ExVUVBd3dPYzNsegpkR1Z0T201dlpHVTZiakV3V1RBVEJnY3Foa2pPUFFJQkJn"
    "Z3Foa2pPUFFNQkJ3TkNBQVNsUmZWZ2hBVitHaEEzCm5Lc0VtRjAyMEs2OGNCR1haR0F2c2Z0ZThjUlBjcTZZczZpWT"
    "RxV3RjSERhQmRQK3grblkrc3pnYVNsVjdrZm4KVUNnOW5XeHpvQUF3Q2dZSUtvWkl6ajBFQXdJRFNBQXdSUUlnUXRC"
    "WFNRUXFHVmVMUnpZazA2OFlqRU9EL0V2cwpRbHNKSkhpQm13STFlSzhDSVFDU1ZvaVYvNzVkMmFHZWpjdHVub2lpNl"
    "REaU5QM09LSzhjQU5FN1Vyd3VVdz09Ci0tLS0tRU5EIENFUlRJRklDQVRFIFJFUVVFU1QtLS0tLQo=";

constexpr std::string_view kPath = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
constexpr std::string_view kMerge = "application/merge-patch+json";
constexpr std::string_view kApproved =
    R"({"status":{"conditions":[{"type":"Approved","status":"True"}]}})";

std::string wanted(std::string_view name, std::string_view request, std::string_view signer) {
  return join({R"({"metadata":{"name":")", name, R"("},"spec":{"username":"liar","request":")",
               request, R"(","signerName":"kubernetes.io/)", signer,
               R"(","usages":["digital signature","client auth"]}})"});
}

std::unique_ptr<Answer> patch(Bench& bench,
                              std::string_view below,
                              std::string_view body,
                              std::string_view user = "admin") {
  const bool admin = user == "admin";
  return bench.call(
      {.method = "PATCH",
       .path = join({kPath, below}),
       .body = body,
       .type = kMerge,
       .user = user,
       .groups = admin ? std::vector<std::string>{"system:masters"} : std::vector<std::string>{}});
}

TEST(Certificates, NameWhoAsked) {
  Bench bench;
  auto made = bench.create(kPath, wanted("jane", kJane, "kube-apiserver-client"));
  ASSERT_EQ(made->status, 201) << made->body;
  const json::Node spec = made->json()["spec"];
  EXPECT_EQ(spec["username"].string(), "admin");
  EXPECT_EQ(json::write(spec["groups"]), R"(["system:masters","system:authenticated"])");
  EXPECT_FALSE(made->json()["status"]["conditions"]);
  auto refused = bench.create(kPath, wanted("root", kRoot, "kube-apiserver-client"));
  EXPECT_EQ(refused->status, 403) << refused->body;
}

TEST(Certificates, AreApprovedAtOnceForANodeItselfWhereARoleAllowsIt) {
  Bench bench;
  const auto ask = [&](std::string_view name, std::string_view user) {
    return bench.call({.method = "POST",
                       .path = kPath,
                       .body = wanted(name, kNode, "kube-apiserver-client-kubelet"),
                       .user = user,
                       .groups = {"system:nodes"}});
  };
  auto waiting = ask("waiting", "system:node:n1");
  ASSERT_EQ(waiting->status, 201) << waiting->body;
  EXPECT_FALSE(waiting->json()["status"]["conditions"]);
  bench.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", R"({
      "metadata":{"name":"renew"},"subjects":[{"kind":"Group","name":"system:nodes"}],
      "roleRef":{"kind":"ClusterRole",
                 "name":"system:certificates.k8s.io:certificatesigningrequests:selfnodeclient"}})");
  auto own = ask("own", "system:node:n1");
  ASSERT_EQ(own->status, 201) << own->body;
  EXPECT_EQ(own->json()["status"]["conditions"].at(0)["reason"].string(), "AutoApproved");
  auto others = ask("others", "system:node:n2");
  EXPECT_EQ(others->status, 403) << others->body;
}

TEST(Certificates, AreApprovedAndSignedByWhoMay) {
  Bench bench;
  ASSERT_EQ(bench.create(kPath, wanted("jane", kJane, "kube-apiserver-client"))->status, 201);
  constexpr std::string_view kRbac = "/apis/rbac.authorization.k8s.io/v1/";
  bench.create(
      join({kRbac, "clusterroles"}),
      R"({"metadata":{"name":"half"},"rules":[{"verbs":["*"],"apiGroups":["certificates.k8s.io"],)"
      R"("resources":["certificatesigningrequests/approval","certificatesigningrequests/status"]}]})");
  bench.create(join({kRbac, "clusterrolebindings"}),
               R"({"metadata":{"name":"half"},"roleRef":{"kind":"ClusterRole","name":"half",)"
               R"("apiGroup":"rbac.authorization.k8s.io"},"subjects":[{"kind":"User","name":"ann",)"
               R"("apiGroup":"rbac.authorization.k8s.io"}]})");
  bench.settle();
  EXPECT_EQ(
      patch(bench, "/jane/approval", kApproved, "ann")->message(),
      "certificatesigningrequests.certificates.k8s.io \"jane\" is forbidden: user not "
      "permitted to approve requests with signerName \"kubernetes.io/kube-apiserver-client\"");
  EXPECT_EQ(patch(bench, "/jane/status", R"({"status":{"certificate":"YQ=="}})", "ann")->status,
            403);
  // By way of /status nobody approves, by way of /approval nobody signs.
  EXPECT_EQ(patch(bench, "/jane/status", kApproved)->status, 422);
  auto approved = patch(
      bench, "/jane/approval",
      R"({"status":{"certificate":"YQ==","conditions":[{"type":"Approved","status":"True"}]}})");
  ASSERT_EQ(approved->status, 200) << approved->body;
  EXPECT_FALSE(approved->json()["status"]["certificate"]);
  EXPECT_TRUE(approved->json()["status"]["conditions"].at(0)["lastUpdateTime"]);
  EXPECT_EQ(patch(bench, "/jane/approval", R"({"status":{"conditions":null}})")->status, 422);
}

}  // namespace
}  // namespace coracle::apiserver
