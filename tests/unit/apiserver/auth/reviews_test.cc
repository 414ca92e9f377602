// SPDX-License-Identifier: GPL-2.0-or-later
// Reviews, TokenRequests and impersonation, as a client sees them.
#include "api/monitoring/review_kinds.h"
#include "apiserver/auth/tokens.h"
#include "tests/unit/apiserver/bench.h"
#include "tests/unit/apiserver/yaml_members.h"

namespace coracle::apiserver {
namespace {

class ReviewsTest : public testing::Test, protected Bench {
 protected:
  json::Node post(std::string_view path, std::string_view members) {
    const std::string body = members.empty() ? "" : members_json(members);
    answers.push_back(call({"POST", path, body, {}, accept, user, groups, headers}));
    return answers.back()->json();
  }
  json::Node review(std::string_view resource, std::string_view spec) {
    return post(join({"/apis/authorization.k8s.io/v1/", resource}), join({"spec: {", spec, "}"}));
  }
  json::Node who_am_i() { return post("/apis/authentication.k8s.io/v1/selfsubjectreviews", " "); }
  json::Node request_token(std::string_view spec, std::string_view query = {}) {
    return post(join({kTokenPath, query}), join({"spec: {", spec, "}"}));
  }
  json::Node review_token(std::string_view token, std::string_view more = {}) {
    return post("/apis/authentication.k8s.io/v1/tokenreviews",
                join({"spec: {token: '", token, "', ", more, "}"}))["status"];
  }
  void grant_to_staff(std::string_view rules) {
    post("/apis/rbac.authorization.k8s.io/v1/clusterroles",
         join({"metadata: {name: r}, rules: [", rules, "]"}));
    post("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", R"(metadata: {name: r},
        roleRef: {kind: ClusterRole, name: r}, subjects: [{kind: Group, name: staff}])");
    settle();
  }
  static std::string_view uid(json::Node object) { return object["metadata"]["uid"].string(); }
  std::string_view account_uid() {
    return uid(
        answers.emplace_back(get("/api/v1/namespaces/default/serviceaccounts/default"))->json());
  }

  static constexpr std::string_view kTokenPath =
      "/api/v1/namespaces/default/serviceaccounts/default/token";
  std::string_view user = "ann";
  std::string_view accept;
  std::vector<std::string> groups{"system:masters"};
  std::vector<http::Header> headers;
  std::vector<std::unique_ptr<Answer>> answers;
};

TEST_F(ReviewsTest, AnAccessReviewNeedsASubjectAndOneKindOfAttributes) {
  const char* const local = "namespaces/default/localsubjectaccessreviews";
  const char* const cases[][3] = {
      {"subjectaccessreviews", "user: a", "spec.resourceAttributes"},
      {"subjectaccessreviews", "user: a, resourceAttributes: {}, nonResourceAttributes: {}",
       "spec.nonResourceAttributes"},
      {"subjectaccessreviews", "resourceAttributes: {}", "spec.user"},
      {local, "user: a, resourceAttributes: {namespace: other}",
       "spec.resourceAttributes.namespace"},
      {local, "user: a, resourceAttributes: {namespace: default}", ""}};
  for (const auto& [resource, spec, field] : cases) {
    EXPECT_EQ(review(resource, spec)["details"]["causes"].first()["field"].string(), field);
    EXPECT_EQ(answers.back()->status, *field == '\0' ? 201 : 422) << spec;
  }
  accept = "text/html";
  EXPECT_EQ(who_am_i()["code"].integer(), 406);
  EXPECT_EQ(request_token("")["code"].integer(), 406);
}

TEST_F(ReviewsTest, AnAccessReviewUsesEveryAttributeAndRepeatsItsSpec) {
  grant_to_staff(R"({verbs: [get], apiGroups: [apps], resources: [a/b], resourceNames: [x]},
      {verbs: [list], apiGroups: [apps], resources: ['*']}, {verbs: [put], nonResourceURLs: [/x]})");
  const char* const cases[][2] = {
      {"resourceAttributes: {verb: get, group: apps, resource: a, subresource: b, name: x}",
       "true"},
      {"resourceAttributes: {verb: get, group: apps, resource: a, name: x}", "false"},
      {"resourceAttributes: {verb: list, group: apps}", "true"},
      {"nonResourceAttributes: {verb: put, path: /x}", "true"},
      {"nonResourceAttributes: {verb: put, path: /z}", "false"}};
  for (const auto& [attributes, allowed] : cases) {
    const std::string spec = join({"groups: [staff], ", attributes});
    EXPECT_TRUE(has_exactly(review("subjectaccessreviews", spec),
                            join({"kind: SubjectAccessReview, apiVersion: authorization.k8s.io/v1, "
                                  "metadata: {creationTimestamp: null}, spec: {",
                                  spec, "}, status: {allowed: ", allowed, "}"})));
  }
}

TEST_F(ReviewsTest, OnlyEqualitiesOfAFieldSelectorNarrowAReview) {
  const auto status = [&](std::string_view attributes) {
    return review("subjectaccessreviews",
                  join({"user: 'system:node:a', groups: ['system:nodes'], resourceAttributes: {",
                        attributes, "}"}))["status"];
  };
  const std::pair<const char*, bool> cases[] = {
      {"rawSelector: spec.nodeName=a", true},
      {"rawSelector: status.phase=x, requirements: [{key: spec.nodeName, operator: In, values: "
       "[a]}]",
       false},
      {"requirements: [{key: spec.nodeName, operator: In, values: [a]}]", true},
      {"requirements: [{key: spec.nodeName, operator: In, values: [a, b]}]", false},
      {"requirements: [{key: spec.nodeName, operator: NotIn, values: [a]}]", false},
      {"requirements: [{key: status.phase, operator: In, values: ['x,spec.nodeName=a']}]", false}};
  for (const auto& [selector, allowed] : cases) {
    EXPECT_TRUE(has_exactly(
        status(join({"verb: list, resource: pods, fieldSelector: {", selector, "}"})),
        allowed
            ? "allowed: true"
            : "allowed: false, reason: can only list/watch pods with spec.nodeName field selector"))
        << selector;
  }
  EXPECT_TRUE(has_exactly(
      status(
          "verb: create, group: coordination.k8s.io, resource: leases, namespace: kube-node-lease"),
      "allowed: true"));
}

TEST_F(ReviewsTest, ARulesReviewSeparatesResourcesFromPaths) {
  const char* rule = "verbs: [get], apiGroups: [apps], resources: [a], resourceNames: [x]";
  grant_to_staff(join({"{", rule, "}, {verbs: [put], nonResourceURLs: [/x]}"}));
  groups = {"staff"};
  const json::Node status = review("selfsubjectrulesreviews", "namespace: default")["status"];
  EXPECT_TRUE(has_exactly(status["resourceRules"].first(), rule));
  EXPECT_TRUE(
      has_exactly(status["nonResourceRules"].first(), "verbs: [put], nonResourceURLs: [/x]"));
  EXPECT_TRUE(has_exactly(
      review("selfsubjectaccessreviews", "nonResourceAttributes: {verb: put, path: /x}")["status"],
      "allowed: true"));
  EXPECT_FALSE(status["incomplete"].boolean(true));
  EXPECT_EQ(status.size(), 3u);
  EXPECT_EQ(review("selfsubjectrulesreviews", "")["code"].integer(), 400);
}

TEST_F(ReviewsTest, ImpersonationAddsTheImpliedGroups) {
  const char* const cases[][3] = {
      {"bob", "", "'system:authenticated'"},
      {"bob", "system:authenticated", "'system:authenticated'"},
      {"bob", "system:unauthenticated", "'system:unauthenticated'"},
      {"system:anonymous", "", "'system:unauthenticated'"},
      {"system:anonymous", "system:unauthenticated", "'system:unauthenticated'"},
      {"system:serviceaccount:a:b", "g", "g, 'system:authenticated'"},
      {"system:serviceaccount:a:b", "",
       "'system:serviceaccounts', 'system:serviceaccounts:a', 'system:authenticated'"}};
  post("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", R"(metadata: {name: r},
      roleRef: {kind: ClusterRole, name: 'system:basic-user'},
      subjects: [{kind: Group, name: 'system:unauthenticated'}])");
  settle();
  for (const auto& [name, group, expected] : cases) {
    headers = {{"impersonate-user", name}};
    if (*group != '\0') headers.push_back({"impersonate-group", group});
    EXPECT_TRUE(has_exactly(who_am_i()["status"], join({"userInfo: {username: '", name,
                                                        "', groups: [", expected, "]}"})));
  }
  headers = {{"impersonate-group", "g"}};
  EXPECT_EQ(who_am_i()["code"].integer(), 400);
}

TEST_F(ReviewsTest, EachImpersonatedValueNeedsItsOwnPermission) {
  grant_to_staff(R"({verbs: [impersonate], apiGroups: ['', authentication.k8s.io],
      resources: [users, groups, uids, userextras/a/b, userextras/c+d], resourceNames: [ok]})");
  groups = {"staff"};
  headers = {{"impersonate-user", "ok"},      {"impersonate-group", "ok"},
             {"impersonate-uid", "ok"},       {"impersonate-extra-a%2fb", "ok"},
             {"impersonate-extra-c+d", "ok"}, {"user-agent", "test"}};
  EXPECT_TRUE(has_exactly(who_am_i()["status"]["userInfo"], R"(username: ok, uid: ok,
      groups: [ok, 'system:authenticated'], extra: {a/b: [ok], c+d: [ok]})"));
  const char* const cases[][2] = {
      {"impersonate-user", "kind: users"},
      {"impersonate-group", "kind: groups"},
      {"impersonate-uid", "kind: uids, group: authentication.k8s.io"},
      {"impersonate-extra-a%2fb", "kind: userextras, group: authentication.k8s.io"}};
  for (const auto& [header, details] : cases) {
    headers = {{header, "bad"}};
    EXPECT_TRUE(has_exactly(who_am_i()["details"], join({"name: bad, ", details})));
  }
  headers = {{"impersonate-user", "system:serviceaccount:a:ok"}};
  EXPECT_EQ(who_am_i()["message"].string(),
            R"(serviceaccounts "ok" is forbidden: User "ann" cannot impersonate resource )"
            R"("serviceaccounts" in API group "" in the namespace "a")");
}

TEST_F(ReviewsTest, ATokenRequestIsDefaultedAndADryRunMintsNothing) {
  const Wall now = machine.clock().wall();
  EXPECT_TRUE(has_exactly(
      post(join({kTokenPath, "?dryRun=All"}), ""),
      join({R"(kind: TokenRequest,
      apiVersion: authentication.k8s.io/v1,
      metadata: {name: default, namespace: default, creationTimestamp: ')",
            rfc3339(now), "'}, spec: {expirationSeconds: 3600, audiences: ['", kIssuer, "']}"})));
  EXPECT_EQ(answers.back()->status, 201);
  EXPECT_EQ(request_token("expirationSeconds: 600")["status"]["expirationTimestamp"].string(),
            rfc3339(now + seconds(600)));
}

TEST_F(ReviewsTest, AdmissionSeesTheCompletedTokenRequest) {
  post("/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies", R"(metadata: {name: p},
      spec: {matchConstraints: {resourceRules: [{apiGroups: [''], apiVersions: [v1],
        operations: [CREATE], resources: [serviceaccounts/token]}]},
      validations: [{expression: 'false', messageExpression: "object.kind + ' ' + object.apiVersion
        + ' ' + object.metadata.name + ' ' + object.metadata.uid + ' '
        + object.metadata.creationTimestamp + object.?status.?token.orValue('') "}]})");
  post("/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings",
       "metadata: {name: p}, spec: {policyName: p, validationActions: [Deny]}");
  settle();
  for (const char* body : {"", "status: {token: own}"}) {
    const std::string_view message = post(kTokenPath, body)["message"].string();
    EXPECT_TRUE(message.ends_with(join({"TokenRequest authentication.k8s.io/v1 default ",
                                        account_uid(), " ", rfc3339(machine.clock().wall())})))
        << message;
  }
}

TEST_F(ReviewsTest, ATokenRequestIsChecked) {
  post("/api/v1/nodes", "metadata: {name: a}");
  post("/api/v1/namespaces/default/secrets", "metadata: {name: s}");
  post("/api/v1/namespaces/default/serviceaccounts", "metadata: {name: other}");
  create(kPods, pod("p", R"(,"serviceAccountName":"other")"));
  const std::pair<const char*, int> cases[] = {
      {"expirationSeconds: 599", 422},
      {"expirationSeconds: 4294967296", 201},
      {"expirationSeconds: 4294967297", 422},
      {"audiences: [a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a]", 400},
      {"boundObjectRef: {kind: Node, name: a}", 201},
      {"boundObjectRef: {kind: Secret, name: s}", 201},
      {"boundObjectRef: {kind: Secret, name: s, uid: other}", 409},
      {"boundObjectRef: {kind: Secret, name: a}", 404},
      {"boundObjectRef: {kind: Service, name: a}", 400},
      {"boundObjectRef: {kind: Pod, name: p}", 400}};
  for (const auto& [spec, code] : cases)
    EXPECT_EQ(request_token(spec, "?dryRun=All")["code"].integer(201), code) << spec;
}

TEST_F(ReviewsTest, ATokenReviewNamesThePodItsNodeAndTheSharedAudiences) {
  const std::string_view node = uid(post("/api/v1/nodes", "metadata: {name: a}"));
  const std::string_view bound = uid(
      post(kPods, "metadata: {name: p}, spec: {nodeName: a, containers: [{name: c, image: i}]}"));
  const char* spec =
      "audiences: [a, b], expirationSeconds: 700, boundObjectRef: {kind: Pod, name: p}";
  const json::Node answer = request_token(spec);
  EXPECT_TRUE(has_exactly(answer["spec"], spec));
  const json::Node status = review_token(answer["status"]["token"].string(), "audiences: [b, c]");
  const json::Node id = status["user"]["extra"]["authentication.kubernetes.io/credential-id"];
  ASSERT_TRUE(id.first().string().starts_with("JTI="));
  status["user"]["extra"].remove_child(id);
  EXPECT_TRUE(has_exactly(status, join({R"(authenticated: true, audiences: [b], user: {
      username: 'system:serviceaccount:default:default',
      groups: ['system:serviceaccounts', 'system:serviceaccounts:default', 'system:authenticated'],
      extra: {authentication.kubernetes.io/node-name: [a], authentication.kubernetes.io/pod-name: [p],
        authentication.kubernetes.io/node-uid: [)",
                                        node, "], authentication.kubernetes.io/pod-uid: [", bound,
                                        "]}, uid: ", account_uid(), "}"})));
  EXPECT_TRUE(has_exactly(review_token("bad"), "error: invalid bearer token"));
}

TEST_F(ReviewsTest, AServiceAccountSecretGetsATokenThatLastsAsLongAsItself) {
  server->use_keys(options.token_key_pem, "CA");
  const auto secret = [&](std::string_view account, std::string_view more,
                          std::string_view query = {}) {
    return post(
        join({"/api/v1/namespaces/default/secrets", query}),
        join({"metadata: {generateName: s, annotations: {kubernetes.io/service-account.name: ",
              account, "}}, ", more}));
  };
  const std::string type = "type: kubernetes.io/service-account-token";
  EXPECT_FALSE(secret("default", "type: Opaque")["data"]);
  EXPECT_FALSE(secret("absent", type)["data"]);
  EXPECT_FALSE(secret("default", type, "?dryRun=All")["data"]);
  EXPECT_TRUE(
      has_exactly(secret("default", type + ", data: {token: b3du}")["data"], "token: b3du"));
  const json::Node made = secret("default", type);
  EXPECT_EQ(made["metadata"]["annotations"]["kubernetes.io/service-account.uid"].string(),
            account_uid());
  EXPECT_EQ(made["data"]["ca.crt"].string(), base64("CA"));
  EXPECT_EQ(made["data"]["namespace"].string(), base64("default"));
  const std::string token = *from_base64(made["data"]["token"].string());
  machine.clock().raise_floor(machine.clock().wall() + seconds(1000 * 86'400));
  EXPECT_TRUE(review_token(token)["authenticated"].boolean());
  remove(join({"/api/v1/namespaces/default/secrets/", made["metadata"]["name"].string()}));
  EXPECT_FALSE(review_token(token)["authenticated"].boolean());
}

TEST_F(ReviewsTest, AComponentOfTheServerGetsTheAnswerAsAnObject) {
  struct Receiver final {
    void on_answer(Result<api::ObjectRef> answer) { object = *answer; }
    api::ObjectRef object;
    Callback<Result<api::ObjectRef>> callback() { return {this, &Receiver::on_answer}; }
    Handle handle;
  } caller;
  LocalClient client(*server, {"ann", groups});
  api::Call request;
  request.key.kind = &api::kTokenReviewKind;
  request.body = members_json("spec: {token: bad}");
  caller.handle += client.submit(request, caller.callback());
  settle();
  ASSERT_TRUE(caller.object);
  json::Tree tree;
  EXPECT_TRUE(has_exactly(caller.object->parse(tree)["status"], "error: invalid bearer token"));
}

}  // namespace
}  // namespace coracle::apiserver
