// SPDX-License-Identifier: GPL-2.0-or-later
// The Node and RBAC authorizers, without the request pipeline.
#include "api/credential_records.h"
#include "api/device/kinds.h"
#include "api/pod/network_view.h"
#include "apiserver/auth/node_pods.h"
#include "apiserver/auth/pod_references.h"
#include "apiserver/auth/rbac.h"
#include "port/sim/world.h"
#include "tests/unit/apiserver/yaml_members.h"

namespace coracle::apiserver {
namespace {

class AuthorizerTest : public testing::Test {
 protected:
  AuthorizerTest() { rbac.start(); }

  // "VERB RESOURCE[.GROUP] [[NAMESPACE/]NAME [SELECTOR]]" or "VERB /PATH"
  Decision decide(std::string_view question) {
    std::vector<std::string_view> words = split(question, ' ');
    words.resize(4);
    const api::Key key = store::MemoryStore::key_of(api::kPod, words[2]);
    const size_t dot = words[1].find('.');
    Attributes asked{words[0], {}, words[1].substr(0, dot), {}, key.ns, key.name, {}, words[3]};
    if (dot != std::string_view::npos) asked.group = words[1].substr(dot + 1);
    if (words[1].starts_with('/')) std::swap(asked.path, asked.resource);
    return authorizer.decide(user, asked);
  }
  void expect(bool allowed, std::initializer_list<std::string_view> questions) {
    for (const std::string_view question : questions)
      EXPECT_EQ(decide(question).allowed, allowed) << question;
  }
  void put_pod(std::string_view spec) {
    state.put(api::kPod, "ns/p", join({"spec: {nodeName: a, ", spec, "}"}));
  }
  void grant(std::string_view rule) {
    state.put(api::kClusterRole, "r", join({"rules: [{", rule, "}]"}));
    state.put(api::kClusterRoleBinding, "r",
              join({"roleRef: {kind: ClusterRole, name: r}, subjects: [{kind: User, name: '",
                    user.name, "'}]"}));
  }

  store::MemoryStore state;
  port_sim::World world{1};
  NodePods pods{state, world.machine().budget().memory};
  Rbac rbac{state};
  Authorizer authorizer{state, pods, rbac};
  User user{"system:node:a", {}, {"system:nodes"}, {}};
};

TEST_F(AuthorizerTest, ANodeReadsWhatItsPodRefersToAndNothingOfAnotherKindOrNamespace) {
  const char* const cases[][2] = {
      {"secrets", "imagePullSecrets: [{name: x}]"},
      {"secrets", "containers: [{envFrom: [{secretRef: {name: x}}]}]"},
      {"secrets", "initContainers: [{env: [{valueFrom: {secretKeyRef: {name: x}}}]}]"},
      {"secrets", "volumes: [{secret: {secretName: x}}]"},
      {"secrets", "volumes: [{iscsi: {secretRef: {name: x}}}]"},
      {"secrets", "volumes: [{csi: {nodePublishSecretRef: {name: x}}}]"},
      {"secrets", "volumes: [{projected: {sources: [{secret: {name: x}}]}}]"},
      {"configmaps", "ephemeralContainers: [{envFrom: [{configMapRef: {name: x}}]}]"},
      {"configmaps", "volumes: [{configMap: {name: x}}]"},
      {"configmaps", "volumes: [{projected: {sources: [{configMap: {name: x}}]}}]"},
      {"serviceaccounts", "serviceAccountName: x"},
      {"persistentvolumeclaims", "volumes: [{persistentVolumeClaim: {claimName: x}}]"},
      {"resourceclaims.resource.k8s.io", "resourceClaims: [{name: c, resourceClaimName: x}]"}};
  state.put(api::kPod, "ns/older", "spec: {nodeName: a, hostname: x, volumes: []}");
  for (const auto& [resource, spec] : cases) {
    SCOPED_TRACE(spec);
    put_pod(spec);
    for (const auto& other : cases)
      expect(std::string_view(other[0]) == resource, {join({"get ", other[0], " ns/x"})});
    for (const char* name : {" other/x", " x", " ns/p"})
      EXPECT_EQ(decide(join({"get ", resource, name})).reason,
                "no relationship found between node 'a' and this object");
    EXPECT_EQ(decide(join({"get ", resource, " ns/"})).reason, "No Object name found");
  }
}

TEST_F(AuthorizerTest, ANodeReadsTheSecretsOfAVolumeThatIsBoundToItsPodsClaim) {
  put_pod("volumes: [{persistentVolumeClaim: {claimName: c}}]");
  expect(false, {"get secrets ns/x"});
  state.put(api::kPersistentVolumeClaim, "ns/c", "spec: {volumeName: v}");
  expect(false, {"get secrets ns/x", "get persistentvolumes v"});
  const std::string_view cases[][2] = {
      {"azureFile: {secretName: x}", "ns/x"},
      {"azureFile: {secretName: x, secretNamespace: far}", "far/x"},
      {"csi: {nodeStageSecretRef: {name: x, namespace: far}}", "far/x"},
      {"csi: {controllerPublishSecretRef: {name: x, namespace: far}}", ""}};
  for (const auto& [source, readable] : cases) {
    for (const std::string_view claim : {"c", "other"}) {
      state.put(api::kPersistentVolume, "v",
                join({"spec: {claimRef: {namespace: ns, name: ", claim, "}, ", source, "}"}));
      expect(claim == "c", {"get persistentvolumes v"});
      for (const char* secret : {"ns/x", "far/x", "far/z"})
        expect(claim == "c" && secret == readable, {join({"get secrets ", secret})});
    }
  }
}

TEST_F(AuthorizerTest, ANodeReachesOnlyObjectsThatCarryItsName) {
  for (const std::string node : {"a", "b"}) {
    const std::string spec = "spec: {nodeName: " + node + "}";
    state.put(api::kPod, "ns/" + node, spec);
    state.put(api::kVolumeAttachment, node, spec);
    state.put(api::kResourceSlice, node, spec);
    for (const char* question :
         {"get pods ns/", "watch pods ns/", "list pods / spec.nodeName=", "get nodes ",
          "get volumeattachments.storage.k8s.io ", "delete resourceslices.resource.k8s.io ",
          "list resourceslices.resource.k8s.io / spec.nodeName=", "update csinodes.storage.k8s.io ",
          "update leases.coordination.k8s.io kube-node-lease/"})
      expect(node == "a", {question + node});
  }
  expect(true,
         {"create csinodes.storage.k8s.io", "create leases.coordination.k8s.io kube-node-lease/"});
  expect(false,
         {"update leases.coordination.k8s.io ns/a", "list nodes", "get services.other.io ns/a"});
  EXPECT_EQ(decide("list pods").reason,
            "can only list/watch pods with spec.nodeName field selector");
  grant("verbs: [list], apiGroups: [''], resources: [nodes]");
  expect(true, {"list nodes"});
}

TEST_F(AuthorizerTest, ANodeGetsTheImagesOfItsPodsUntilItIsRevoked) {
  put_pod("initContainers: [{image: one}], volumes: [{image: {reference: 'two:2'}}]");
  const std::string question = "get images.coracle.io /docker.io/library/";
  expect(true, {question + "one:latest", question + "two:2"});
  expect(false, {question + "two:latest"});
  state.put(api::kConfigMap, "kube-system/" + api::record_name("node", "a"),
            R"(data: {record: '{"revocations":1}'})");
  expect(false, {question + "two:2"});
}

TEST_F(AuthorizerTest, APodThatMovesToAnotherNodeTakesItsSecretsWithIt) {
  state.put(api::kPod, "ns/unbound");
  state.put(api::kPod, "ns/stays", "spec: {nodeName: a, imagePullSecrets: [{name: kept}]}");
  put_pod("imagePullSecrets: [{name: x}]");
  expect(true, {"get secrets ns/x"});
  state.erase(api::kPod, "ns/unbound");
  state.erase(api::kPod, "ns/p");
  state.put(api::kPod, "ns/p", "spec: {nodeName: b, imagePullSecrets: [{name: x}]}");
  state.put(api::kService, "ns/p", "spec: {nodeName: a}");
  expect(false, {"get secrets ns/x"});
  expect(true, {"get secrets ns/kept"});
}

TEST_F(AuthorizerTest, APodWithManyReferencesIsReadOnceWhileOtherPodsStart) {
  std::string names;
  for (int i = 0; i < 20; ++i)
    names += "{name: s" + std::to_string(i) + "},";
  put_pod("imagePullSecrets: [" + names + "]");
  expect(true, {"get secrets ns/s0"});
  state.put(api::kPod, "ns/small", "spec: {nodeName: a, imagePullSecrets: [{name: x}]}");
  expect(true, {"get secrets ns/x"});
  state.reads = 0;
  expect(true, {"get secrets ns/s19"});
  EXPECT_EQ(state.reads, 0);
}

TEST_F(AuthorizerTest, IndexesReadWhatIsStoredAndSubscribeOnceForTheirLifetime) {
  grant("verbs: [get], nonResourceURLs: [/x]");
  {
    NodePods own_pods(state, world.machine().budget().memory);
    Rbac own_rbac(state);
    own_rbac.start();
    EXPECT_EQ(own_rbac.rules_for(user, "").size(), 1u);
    for (const char* name : {"a", "b"})
      EXPECT_FALSE(Authorizer(state, own_pods, own_rbac)
                       .decide(user, {"get", "", "secrets", "", "ns", name, "", ""})
                       .allowed);
    EXPECT_EQ(state.feeds.size(), 2u) << "NodePods needs none";
  }
  EXPECT_EQ(state.feeds.size(), 1u);
}

TEST_F(AuthorizerTest, PathsMatchExactlyOrByPrefixAndHealthIsOpen) {
  user.name = "ann";
  grant("verbs: [get], nonResourceURLs: [/a, '/b/*']");
  expect(true, {"get /a", "get /b/c", "get /healthz", "head /livez", "get /readyz"});
  expect(false, {"get /a/b", "get /b", "put /a", "post /healthz", "get /healthz/ping", "get pods"});
  for (const std::string_view path : {"/a", "/b/c", "/c"})
    EXPECT_EQ(rule_allows({"get", "", "", "/a,/b/*"}, {"get", "", "", "", "", "", path, ""}),
              path != "/c");
}

TEST_F(AuthorizerTest, ABindingNamesSubjectsByKindAndEndsAlone) {
  const char* rules = "rules: [{verbs: [get], apiGroups: [''], resources: [pods]}]";
  const char* binding = R"(roleRef: {kind: Role, name: r}, subjects: [{kind: User, name: u},
      {kind: Group, name: g}, {kind: ServiceAccount, name: s},
      {kind: ServiceAccount, name: t, namespace: far}])";
  state.put(api::kRole, "ns/r", rules);
  state.put(api::kRoleBinding, "ns/one", binding);
  state.put(api::kRoleBinding, "ns/two", binding);
  state.erase(api::kRoleBinding, "ns/one");
  state.put(api::kConfigMap, "ns/two");
  const std::tuple<const char*, const char*, bool> cases[] = {
      {"g", "u", false},
      {"system:serviceaccount:ns:u", "", false},
      {"system:serviceaccount:ns:t", "", false},
      {"system:serviceaccount:ns:s", "", true},
      {"system:serviceaccount:far:t", "", true},
      {"x", "g", true},
      {"u", "", true}};
  for (const auto& [name, group, allowed] : cases) {
    SCOPED_TRACE(name);
    user = {name, {}, {group}, {}};
    expect(allowed, {"get pods ns/p"});
    expect(false, {"get pods far/p", "get pods.other.io ns/p"});
  }
  state.erase(api::kRole, "ns/r");
  expect(false, {"get pods ns/p"});
  state.put(api::kRole, "ns/r", rules);
  state.erase(api::kRoleBinding, "ns/two");
  expect(false, {"get pods ns/p"});
}

TEST_F(AuthorizerTest, BuiltInGrantsAreListedAsRules) {
  user.groups = {"system:masters"};
  const Rules rules = authorizer.rules_for(user, "ns");
  ASSERT_EQ(rules.size(), 2u);
  EXPECT_EQ(rules[0].text(), R"({APIGroups:["*"], Resources:["*"], Verbs:["*"]})");
  EXPECT_EQ(rules[1].text(), R"({NonResourceURLs:["*"], Verbs:["*"]})");
}

TEST_F(AuthorizerTest, ARefusalNamesWhatWasAskedFor) {
  Request request;
  request.user.name = "ann";
  const auto refusal = [&] { return authorizer.authorize(request).error().message; };
  request.http.method = "POST";
  request.http.path = "/x";
  EXPECT_EQ(refusal(), R"(forbidden: User "ann" cannot post path "/x")");
  request.http.method = "OPTIONS";
  request.resource = "namespaces";
  request.name = "ns";
  EXPECT_EQ(attributes_of(request).verb, "");
  EXPECT_EQ(attributes_of(request).ns, "ns");
  request.http.method = "GET";
  request.name = "";
  request.resource = "pods";
  request.verb = Verb::kWatch;
  request.options.field_selector = "metadata.name=p";
  EXPECT_EQ(
      refusal(),
      R"(pods is forbidden: User "ann" cannot watch resource "pods" in API group "" at the cluster scope)");
  request.kind = &api::kPod;
  EXPECT_TRUE(refusal().starts_with(R"(pods "p" is forbidden)"));
  request.verb = Verb::kDeleteCollection;
  EXPECT_TRUE(refusal().starts_with("pods is forbidden"));
  request.verb = Verb::kWatch;
  request.user = user;
  EXPECT_TRUE(refusal().ends_with("scope: no relationship found between node 'a' and this object"));
  request.http.headers = {{"accept", std::string(api::kNetworkViewType)}};
  EXPECT_TRUE(authorizer.authorize(request));
}

TEST(PodReferences, TheFirstReferencedResourceIsNamed) {
  const char* const cases[][2] = {
      {"volumes: [{name: v, emptyDir: {}}, {projected: {sources: [{downwardAPI: {}}]}}]", ""},
      {"imagePullSecrets: [{name: s}]", "secrets"},
      {"serviceAccount: a", "serviceaccounts"},
      {"resourceClaims: [{name: c}]", "resourceclaims"},
      {"volumes: [{emptyDir: {}}, {csi: {}}]", "csidrivers (via CSI volumes)"},
      {"volumes: [{future: {}}]", "volumes of an unknown type"},
      {"volumes: [{projected: {sources: [{podCertificate: {}}, {downwardAPI: {}}]}}]",
       "podcertificates"}};
  for (const auto& [spec, resource] : cases) {
    json::Tree tree;
    const json::Node object = store::parse_members(tree, join({"spec: {", spec, "}"}));
    EXPECT_EQ(referenced_resource(object), resource);
    EXPECT_TRUE(token_audiences_of(object).empty());
  }
}

TEST_F(AuthorizerTest, ARoleBindingConfinesAClusterRoleToItsNamespace) {
  state.put(api::kClusterRole, "r", "rules: [{verbs: ['*'], apiGroups: ['*'], resources: ['*']}]");
  state.put(api::kRoleBinding, "ns/b",
            "roleRef: {kind: ClusterRole, name: r}, subjects: [{kind: User, name: ann}]");
  user.name = "ann";
  expect(true, {"get pods ns/p"});
  expect(false, {"get pods far/p", "list pods"});
}

}  // namespace
}  // namespace coracle::apiserver
