// SPDX-License-Identifier: GPL-2.0-or-later
// Which requests a policy matches, what its expressions see, and what their results do.
#include "api/kinds/admissionregistration/admission_policy.h"
#include "api/kinds/admissionregistration/webhook_configuration.h"
#include "apiserver/admission/policy_rules.h"
#include "tests/unit/apiserver/admission/admission_fixture.h"

namespace coracle::apiserver {
namespace {

class PolicyEvaluationTest : public AdmissionFixture {
 protected:
  static constexpr std::string_view kMatchAll =
      "matchConstraints: {namespaceSelector: {}, objectSelector: {}}, ";

  PolicyEvaluationTest() { updating(api::kConfigMap, "data: {a: old}", "data: {a: new}"); }
  Result<> judge(std::string_view spec,
                 std::string_view binding = {},
                 std::string_view action = "Deny") {
    state.put(api::kValidatingAdmissionPolicyBinding, "b",
              join({"spec: {policyName: p, validationActions: [", action, "], ", binding, "}"}));
    state.put(api::kValidatingAdmissionPolicy, "p", join({"spec: {", kMatchAll, spec, "}"}));
    request->warnings.clear();
    request->annotations.clear();
    return policies.judge(parts, *request);
  }
  Result<> mutate(std::string_view expression, bool is_patch = true) {
    state.put(api::kMutatingAdmissionPolicyBinding, "b", "spec: {policyName: p}");
    state.put(
        api::kMutatingAdmissionPolicy, "p",
        join({"spec: {", kMatchAll, "variables: [{name: v, expression: \"'v'\"}], mutations: [{",
              is_patch ? "patchType: JSONPatch, jsonPatch" : "applyConfiguration",
              ": {expression: \"", expression, "\"}}]}"}));
    return policies.mutate(parts, *request, false);
  }
  void expect_true(std::string_view expression) {
    expect(judge(join({"validations: [{expression: \"", expression, "\"}]"})));
  }
  bool matches(std::string_view members) {
    json::Tree tree;
    const json::Node match = store::parse_members(tree, members);
    for (const char* defaulted : {"namespaceSelector", "objectSelector"})
      match.object(defaulted);
    return is_matched(parts, *request, match);
  }
  const std::string denies = "validations: [{expression: 'false'}], ";
};

TEST_F(PolicyEvaluationTest, RulesMatchByScopeNameResourceAndEquivalentVersion) {
  const std::string any =
      "Rules: [{operations: [UPDATE], apiGroups: ['*'], apiVersions: [v1], resources: ";
  const std::pair<const char*, bool> cases[] = {
      {"[configmaps]", true},
      {"[pods]", false},
      {"['*/status']", false},
      {"['*'], scope: Cluster", false},
      {"['*'], scope: Namespaced, resourceNames: [x]", true},
      {"['*'], resourceNames: [z]", false}};
  for (const auto& [rule, is_match] : cases) {
    EXPECT_EQ(matches("resource" + any + rule + "}]"), is_match) << rule;
    EXPECT_NE(matches("excludeResource" + any + rule + "}]"), is_match) << rule;
  }
  const api::Kind* twin = api::find_kind("events.k8s.io", "v1", "events");
  creating(api::kEvent);
  for (const char* group : {"events.k8s.io", "''"}) {
    const std::string rules = join(
        {"resourceRules: [{operations: ['*'], apiVersions: [v1], resources: [events], apiGroups: [",
         group, "]}]"});
    EXPECT_TRUE(matches(rules));
    EXPECT_FALSE(matches(rules + ", matchPolicy: Exact"));
    request->twin = twin;
  }
}

TEST_F(PolicyEvaluationTest, SelectorsSeeTheLabelsOfEitherObjectAndOfTheNamespace) {
  const char* labelled = "metadata: {labels: {a: b}}";
  const char* of_namespace = "namespaceSelector: {matchLabels: {a: b}}";
  const char* of_object = "objectSelector: {matchLabels: {a: b}}";
  EXPECT_FALSE(matches(of_namespace) || matches(of_object));
  expect(judge(denies, join({"matchResources: {namespaceSelector: {}, ", of_object, "}"})));
  state.put(api::kNamespace, "ns", labelled);
  EXPECT_TRUE(matches(of_namespace));
  deleting(api::kPod, labelled);
  EXPECT_TRUE(matches(of_namespace) && matches(of_object));
  request->body = request->old;
  for (const auto each :
       {api::Subresource::kEviction, api::Subresource::kScale, api::Subresource::kExec}) {
    request->subresource = each;
    EXPECT_EQ(matches(of_object), each == api::Subresource::kEviction);
    EXPECT_TRUE(matches(""));
  }
  creating(api::kNamespace);
  EXPECT_FALSE(matches(of_namespace));
}

TEST_F(PolicyEvaluationTest, ParametersAreFoundByNameOrSelector) {
  state.put(api::kSecret, "ns/a", "type: first");
  state.put(api::kSecret, "ns/b", "type: second, metadata: {labels: {a: b}}");
  state.put(api::kSecret, "far/a", "type: far");
  state.put(api::kNode, "a", "type: global");
  const char* const cases[][3] = {{"Secret", "name: b", "second"},
                                  {"Secret", "name: a, namespace: far", "far"},
                                  {"Secret", "selector: {}", "first"},
                                  {"Secret", "selector: {matchLabels: {a: b}}", "second"},
                                  {"Node", "name: a", "global"},
                                  {"Unknown", "name: a", "no params found"},
                                  {"Secret", "name: c", "no params found"},
                                  {"Secret", "name: c, parameterNotFoundAction: Allow", ""}};
  for (const auto& [kind, reference, refusal] : cases)
    expect(judge(join({"validations: [{expression: 'false', messageExpression: params.type}], "
                       "paramKind: {apiVersion: v1, kind: ",
                       kind, "}"}),
                 join({"paramRef: {", reference, "}"})),
           refusal);
}

TEST_F(PolicyEvaluationTest, ErrorsDenyUnlessTheyAreIgnoredOrAConditionIsFalse) {
  const std::string cases[][2] = {
      {"validations: [{expression: '1 +'}]", "resulted in error"},
      {"validations: [{expression: '1'}]", "resulted in error"},
      {"validations: [{expression: '1'}], failurePolicy: Ignore", ""},
      {"auditAnnotations: [{key: k, valueExpression: '1'}]", "resulted in error"},
      {denies + "matchConditions: [{name: a, expression: '1'}, {name: b, expression: '1'}]",
       "match condition a failed"},
      {denies + "matchConditions: [{expression: '1'}, {expression: 'false'}]", ""},
      {"variables: [{name: a, expression: '1'}, {name: b, expression: variables.a + 1}], "
       "validations: [{expression: variables.b == 2}]",
       ""}};
  for (const auto& [spec, refusal] : cases)
    expect(judge(spec), refusal);
  creating(api::kValidatingAdmissionPolicy);
  expect(judge(denies));
  creating(api::kSecret);
  request->target = Target::kReview;
  expect(judge(denies));
}

TEST_F(PolicyEvaluationTest, TheBindingChoosesBetweenDenialWarningAndAudit) {
  const char* spec =
      "validations: [{expression: 'true'}, {expression: 'false', message: m}, {expression: '1'}]";
  EXPECT_EQ(judge(spec).error().causes.size(), 1u);
  EXPECT_EQ(judge(spec).error().code, Code::kInvalid);
  EXPECT_TRUE(request->warnings.empty() && request->annotations.empty());
  expect(judge(spec, "", "Warn"));
  ASSERT_EQ(request->warnings.size(), 2u);
  EXPECT_EQ(request->warnings[0],
            "Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': m");
  expect(judge(spec, "", "Audit"));
  EXPECT_EQ(request->annotation("validation.policy.admission.k8s.io/validation_failure"),
            R"([{"message":"m","policy":"p","binding":"b","expressionIndex":1,)"
            R"("validationActions":["Audit"]}])");
  state.put(api::kValidatingAdmissionPolicyBinding, "second", "spec: {policyName: p}");
  expect(
      judge("auditAnnotations: [{key: k, valueExpression: object.data.a}, {key: l, "
            "valueExpression: 'null'}]"));
  EXPECT_EQ(request->annotations, (decltype(request->annotations){{"p/k", "new"}}));
}

TEST_F(PolicyEvaluationTest, ExpressionsSeeBothObjectsTheNamespaceAndTheAuthorizer) {
  state.put(api::kNamespace, "ns", "metadata: {ownerReferences: [{uid: a}]}");
  expect_true("oldObject.data.a == 'old' && object.data.a == 'new' && size(variables) == 0");
  expect_true("!has(namespaceObject.metadata.ownerReferences) && request.object == null");
  grant("{verbs: [get], apiGroups: [g], resources: [r/s], resourceNames: [x]}");
  expect_true(
      "authorizer.group('g').resource('r').subresource('s').namespace('ns').name('x').check('get')."
      "allowed()");
  state.put(api::kClusterRole, "r", "rules: [{verbs: [get], nonResourceURLs: [/a]}]");
  state.put(api::kClusterRoleBinding, "r", R"(roleRef: {name: r}, subjects: [
      {kind: Group, name: 'system:serviceaccounts:a'}, {kind: ServiceAccount, namespace: b, name: s}])");
  expect_true(
      "['a', 'b', 'c'].filter(n, authorizer.serviceAccount(n, "
      "'s').path('/a').check('get').allowed()) == ['a', 'b']");
  request->user = {"system:node:a", {}, {"system:nodes"}, {}};
  expect_true(
      "authorizer.group('').resource('secrets').check('get').reason() == 'No Object name found'");
  updating(api::kDeployment, "spec: {replicas: 1}", "spec: {replicas: 2}",
           api::Subresource::kScale);
  state.erase(api::kNamespace, "ns");
  expect_true("oldObject.kind == 'Scale' && oldObject.spec.replicas + 1 == object.spec.replicas");
}

TEST_F(PolicyEvaluationTest, AMutationMustYieldAValidObject) {
  const char* const cases[][2] = {
      {"[JSONPatch{op: 'test', path: '/data/a', value: 'old'}]", ""},
      {"[JSONPatch{op: 'add', path: '/kind', value: 'ConfigMap'}]", ""},
      {"[JSONPatch{op: 'remove', path: '/absent'}]", "JSON Patch"},
      {"object.absent", "resulted in error"},
      {"[JSONPatch{op: 'add', path: '/unknown', value: 1}]", "strict decoding error"},
      {"[JSONPatch{op: 'add', path: '/data', value: 1}]", "Internal error"},
      {"[JSONPatch{op: 'replace', path: '', value: []}]", "not a JSON object"}};
  for (const auto& [expression, refusal] : cases)
    expect(mutate(expression), refusal);
  expect(mutate("Object{unknown: 1}", false),
         "typed object: .unknown: field not declared in schema");
  expect(mutate("Object{metadata: Object.metadata{finalizers: ['a', 'a']}}", false), "duplicate");
  EXPECT_FALSE(request->patched);
  expect(mutate("Object{data: {'a': variables.v}}", false));
  EXPECT_TRUE(has_exactly(request->object["data"], "a: v"));
  updating(api::kDeployment, "spec: {replicas: 1}", "", api::Subresource::kScale);
  expect(mutate("Object{spec: Object.spec{paused: true}}", false), ".spec.paused: field not");
  budget.request_bytes_max = 1;
  expect(judge("failurePolicy: Ignore"), "too many values");
}

TEST_F(PolicyEvaluationTest, StoredPoliciesAndWebhooksAreInForceAfterARestart) {
  expect(judge(""));
  expect(mutate("[]"));
  state.put(api::kMutatingWebhookConfiguration, "a");
  state.put(api::kValidatingWebhookConfiguration, "a");
  const size_t feeds = state.feeds.size();
  {
    AdmissionPolicies new_policies(state);
    Webhooks new_webhooks(state);
    Quotas new_quotas(state, clock);
    new_policies.start();
    new_webhooks.start();
    new_quotas.start();
    EXPECT_TRUE(new_policies.any_mutates() && new_policies.any_validates());
    EXPECT_TRUE(new_webhooks.any_mutates() && new_webhooks.any_validates());
    state.reads = 0;
    state.put(api::kSecret, "ns/s");
    EXPECT_EQ(state.reads, 0) << "They are read again only when one of them changes.";
  }
  EXPECT_EQ(state.feeds.size(), feeds);
}

}  // namespace
}  // namespace coracle::apiserver
