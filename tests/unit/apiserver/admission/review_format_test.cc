// SPDX-License-Identifier: GPL-2.0-or-later
// The AdmissionReview that a webhook receives, and the one that it returns.
#include "apiserver/admission/admission_review.h"
#include "apiserver/admission/connect_options.h"
#include "base/error_reason.h"
#include "tests/unit/apiserver/admission/admission_fixture.h"

namespace coracle::apiserver {
namespace {

class ReviewFormatTest : public AdmissionFixture {
 protected:
  json::Node review(bool mutating = false) {
    const Inquiry inquiry{"id", operation_of(*request), &requested_resource(*request), mutating};
    return (*tree.parse(write_review(*request, inquiry, object_of(*request, inquiry))))["request"];
  }
  json::Tree tree;
};

TEST_F(ReviewFormatTest, AMinimalRequestHasNoEmptyMembers) {
  creating(api::kNode);
  review();
  EXPECT_TRUE(has_exactly(tree.root(), R"(kind: AdmissionReview, apiVersion: admission.k8s.io/v1,
      request: {uid: id, name: x, operation: CREATE, userInfo: {username: ann}, dryRun: false,
        kind: {group: '', version: v1, kind: Node}, requestKind: {group: '', version: v1, kind: Node},
        resource: {group: '', version: v1, resource: nodes},
        requestResource: {group: '', version: v1, resource: nodes},
        options: {kind: CreateOptions, apiVersion: meta.k8s.io/v1},
        object: {kind: Node, apiVersion: v1}, oldObject: null})"));
}

TEST_F(ReviewFormatTest, AScaleHasItsOwnKindAndTheClientsOptions) {
  user = {"ann", "u", {"g"}, {{"a", "b"}}};
  updating(api::kDeployment, "spec: {replicas: 1}", "spec: {replicas: 0}",
           api::Subresource::kScale);
  request->subresource_text = "scale";
  request->options.dry_run = true;
  request->options.field_manager = "m";
  request->http.query = "a=b&fieldValidation=Strict&fieldValidation=Warn";
  const json::Node seen = review();
  EXPECT_TRUE(has_exactly(seen["kind"], "group: autoscaling, version: v1, kind: Scale"));
  EXPECT_TRUE(has_exactly(seen["userInfo"], "username: ann, uid: u, groups: [g], extra: {a: [b]}"));
  EXPECT_TRUE(has_exactly(seen["options"],
                          "kind: UpdateOptions, apiVersion: meta.k8s.io/v1, dryRun: [All], "
                          "fieldManager: m, fieldValidation: Strict"));
  EXPECT_TRUE(has_exactly(seen["object"]["spec"], ""));
  EXPECT_TRUE(has_exactly(seen["oldObject"]["spec"], "replicas: 1"));
  for (const char* key : {"subResource", "requestSubResource"})
    EXPECT_EQ(seen[key].string(), "scale");
  EXPECT_FALSE(*take_patched(*request, {seen["object"], api::kDeployment}));
}

TEST_F(ReviewFormatTest, DeleteOptionsAreCompletedAsUpstreamDoes) {
  const std::tuple<const api::Kind*, DeleteOptions, const char*> cases[] = {
      {&api::kSecret, {}, ""},
      {&api::kPod, {}, "gracePeriodSeconds: 7"},
      {&api::kNamespace, {}, "preconditions: {uid: uid-x}"},
      {&api::kSecret,
       {3, true, "Orphan", "", "5"},
       "gracePeriodSeconds: 3, orphanDependents: true, propagationPolicy: Orphan, preconditions: "
       "{resourceVersion: '5'}"}};
  for (const auto& [kind, given, expected] : cases) {
    deleting(*kind, "spec: {nodeName: a, terminationGracePeriodSeconds: 7}");
    request->deletion = given;
    EXPECT_TRUE(has_exactly(review()["options"],
                            join({"kind: DeleteOptions, apiVersion: meta.k8s.io/v1, ", expected})));
    EXPECT_EQ(review()["namespace"].string(), kind->namespaced ? "ns" : "x");
    EXPECT_TRUE(review()["object"].is_null());
  }
}

TEST_F(ReviewFormatTest, TheObjectOfAConnectionIsItsOptions) {
  using Name = api::Subresource;
  const std::tuple<Name, const char*, const char*> cases[] = {
      {Name::kExec, "stdin=true&stdout=true&container=c&command=a&command=b",
       "PodExecOptions, stdin: true, stdout: true, container: c, command: [a, b]"},
      {Name::kAttach, "stderr=true&tty=true", "PodAttachOptions, stderr: true, tty: true"},
      {Name::kPortForward, "ports=80", "PodPortForwardOptions, ports: [80]"}};
  for (const auto& [subresource, query, expected] : cases) {
    updating(api::kPod, "", "", subresource);
    request->http.query = join({query, subresource == Name::kExec ? "" : "&command=ignored"});
    decode_connect_options(*request);
    EXPECT_TRUE(has_exactly(review()["object"], join({"apiVersion: v1, kind: ", expected})));
    EXPECT_TRUE(review()["options"].is_null() && review()["oldObject"].is_null());
    EXPECT_EQ(stream_query(*request), request->http.query);
    request->patched = true;
    EXPECT_EQ(stream_query(*request), query);
  }
  creating(api::kService);
  request->target = Target::kProxy;
  for (const std::string path : {"", "/a"}) {
    request->http.path = "/api/v1/namespaces/ns/services/x/proxy" + path;
    decode_connect_options(*request);
    EXPECT_TRUE(has_exactly(request->body, "apiVersion: v1, kind: ServiceProxyOptions" +
                                               (path.empty() ? "" : ", path: " + path)));
  }
  request->patched =
      *take_patched(*request, {store::parse_members(tree, "path: b"), api::kService});
  EXPECT_EQ(proxy_path(*request), "/b");
  EXPECT_EQ(request->body["kind"].string(), "ServiceProxyOptions");
}

TEST_F(ReviewFormatTest, MutatingWebhooksSeeDefaultsAndTheZeroValuesOfGo) {
  const std::pair<const api::Kind*, const char*> cases[] = {{&api::kNamespace, "phase: Active"},
                                                            {&api::kService, "loadBalancer: {}"},
                                                            {&api::kReplicaSet, "replicas: 0"},
                                                            {&api::kResourceQuota, ""}};
  for (const auto& [kind, status] : cases) {
    creating(*kind, "metadata: {name: x, uid: own}");
    keep_as_sent(*request);
    const json::Node object = review(true)["object"];
    EXPECT_TRUE(has_exactly(object["status"], status));
    EXPECT_TRUE(object["spec"] && !object["metadata"]["uid"]);
  }
  creating(api::kNode, "metadata: {}, status: {nodeInfo: {bootID: own}}");
  keep_as_sent(*request);
  EXPECT_EQ(review(true)["object"]["status"]["nodeInfo"]["machineID"].string("absent"), "");
  EXPECT_EQ(review(true)["object"]["status"]["nodeInfo"]["bootID"].string(), "own");
  creating(api::kSecret, "metadata: {}");
  keep_as_sent(*request);
  EXPECT_TRUE(has_exactly(review(true)["object"],
                          "kind: Secret, apiVersion: v1, metadata: {}, type: Opaque"));
  EXPECT_FALSE(*take_patched(*request, {store::parse_members(tree, "metadata: {}"), api::kSecret}));
}

TEST_F(ReviewFormatTest, APatchOfAStatusChangesNothingElse) {
  updating(api::kResourceQuota, "spec: {scopes: [stored]}", "spec: {scopes: [sent]}",
           api::Subresource::kStatus);
  keep_as_sent(*request);
  request->object.set("spec", request->old["spec"]);
  const json::Node object = review(true)["object"];
  EXPECT_TRUE(has_exactly(object["spec"], "scopes: [sent]"));
  EXPECT_EQ(object["metadata"]["uid"].string(), "uid-x");
  object["status"].object("used").set("pods", "1");
  EXPECT_TRUE(*take_patched(*request, {object, api::kResourceQuota}));
  EXPECT_TRUE(has_exactly(review(true)["object"]["status"], "used: {pods: '1'}"));
  EXPECT_TRUE(has_exactly(review()["object"]["spec"], "scopes: [stored]"));
}

TEST_F(ReviewFormatTest, MalformedAnswersAreNamed) {
  const auto read = [&](int status, const std::string& body) -> Result<> {
    TRY(read_verdict(tree, {status, body}, "id"));
    return {};
  };
  const std::string head = "kind: AdmissionReview, apiVersion: admission.k8s.io/v1, response: ";
  const char* const cases[][2] = {
      {"null", "was absent"},
      {"{uid: other}", "expected response.uid"},
      {"{uid: id, patch: W10=}", "but not response.patchType"},
      {"{uid: id, patchType: JSONPatch}", "but not response.patch"},
      {"{uid: id, patch: W10=, patchType: Merge}", "invalid response.patchType"},
      {"{uid: id, patch: '?', patchType: JSONPatch}", "not base64"}};
  for (const auto& [response, refusal] : cases)
    expect(read(200, members_json(head + response)), refusal);
  expect(read(200, members_json("response: {uid: id}")), "expected webhook response of");
  expect(read(200, "{"), "invalid webhook response");
  EXPECT_FALSE(read(500, members_json(head + "{uid: id}")));
}

TEST_F(ReviewFormatTest, ADenialIsPassedOnAsAStatusIfItIsWellFormed) {
  creating(api::kPod);
  denial(*request, "w", store::parse_members(tree, "details: 1"));
  EXPECT_FALSE(request->denial);
  const std::string status =
      "kind: Status, code: 422, reason: Invalid, details: {causes: [{field: spec}]}";
  const Error error = denial(*request, "w", store::parse_members(tree, status));
  EXPECT_TRUE(has_reason(error, kWebhookDenial));
  EXPECT_EQ(error.causes.size(), 1U) << "the causes of the webhook stay in its Status";
  ASSERT_TRUE(request->denial);
  EXPECT_TRUE(has_exactly(*tree.parse(request->denial->status), status + R"(, apiVersion: v1,
      metadata: {}, status: Failure, message: 'admission webhook "w" denied the request: Invalid')"));
}

}  // namespace
}  // namespace coracle::apiserver
