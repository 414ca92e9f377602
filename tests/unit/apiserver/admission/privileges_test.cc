// SPDX-License-Identifier: GPL-2.0-or-later
// Rules that depend on who asks: NodeRestriction, RBAC escalation and certificate requests.
#include "api/device/kinds.h"
#include "apiserver/admission/certificate_requests.h"
#include "apiserver/admission/node_restriction.h"
#include "pki/certificate.h"
#include "pki/signing_request.h"
#include "tests/unit/apiserver/admission/admission_fixture.h"

namespace coracle::apiserver {
namespace {

class PrivilegesTest : public AdmissionFixture {
 protected:
  PrivilegesTest() { user = {"system:node:x", {}, {"system:nodes"}, {}}; }
  static constexpr api::Subresource kStatus = api::Subresource::kStatus;
};

TEST_F(PrivilegesTest, ANodeWritesAndDeletesOnlyObjectsWithItsName) {
  const std::pair<const api::Kind*, const char*> cases[] = {
      {&api::kNode, "modify node \"other\""},
      {&api::kCSINode, "access CSINode with"},
      {&api::kLease, "access node lease with"},
      {&api::kEvent, ""}};
  state.put(api::kPod, "kube-node-lease/other");
  for (const Admit rule : {admit_node_write, admit_node_delete}) {
    for (const auto& [kind, refusal] : cases) {
      creating(*kind);
      request->ns = "kube-node-lease";
      expect(rule);
      request->name = "other";
      expect(rule, refusal);
    }
    creating(api::kLease);
    expect(rule, "system namespace");
    creating(api::kPersistentVolumeClaim);
    expect(rule, "may only update PVC status");
  }
  for (const api::Kind* kind : {&api::kPod, &api::kResourceSlice}) {
    deleting(*kind, "spec: {nodeName: x}");
    expect(admit_node_delete);
    deleting(*kind, "spec: {nodeName: other}");
    expect(admit_node_delete, "can only delete");
  }
  deleting(api::kPod);
  request->subresource = api::Subresource::kEviction;
  expect(admit_node_delete, "can only evict");
}

TEST_F(PrivilegesTest, ANodeMaySetMoreWhenItRegistersThanLater) {
  const char* const cases[][3] = {
      {"spec: {taints: []}", "", ""},
      {"spec: {taints: [a]}", "", "modify taints"},
      {"metadata: {ownerReferences: [a]}", "", "modify ownerReferences"},
      {"spec: {configSource: {a: b}}", "set configSource", "set configSource"},
      {"metadata: {labels: {kubernetes.io/a: b}}", "following labels: kubernetes.io/a",
       "modify labels: kubernetes.io/a"}};
  for (const auto& [members, at_first, later] : cases) {
    creating(api::kNode, members);
    expect(admit_node_write, at_first);
    updating(api::kNode, "", members);
    expect(admit_node_write, later);
  }
  request->http.path.clear();  // a server's own agent
  expect(admit_node_write);
  user.groups.emplace_back("coracle:identity:agent");
  updating(api::kNode, "metadata: {labels: {kubernetes.io/b: c}}",
           "metadata: {labels: {kubernetes.io/a: c, kubernetes.io/b: null}}");
  expect(admit_node_write, "modify labels: kubernetes.io/a, kubernetes.io/b");
}

TEST_F(PrivilegesTest, ANodeCreatesOnlyMirrorPodsThatItOwns) {
  const auto create = [&](std::string_view owners, std::string_view spec = "nodeName: x") {
    creating(api::kPod, join({"metadata: {annotations: {kubernetes.io/config.mirror: a}, "
                              "ownerReferences: [{apiVersion: v1, kind: Node, ",
                              owners, "}]}, spec: {", spec, "}"}));
  };
  const char* owner = "name: x, controller: true, uid: uid-x";
  create(owner);
  expect(admit_node_write, "nodes \"x\" not found");
  state.put(api::kNode, "x");
  const char* const cases[][2] = {
      {owner, ""},
      {"name: x}, {", "a single owner"},
      {"name: other", "with an owner"},
      {"name: x", "a controller owner"},
      {"name: x, controller: true, blockOwnerDeletion: true", "blockOwnerDeletion"},
      {"name: x, controller: true, uid: old", "UID mismatch"}};
  for (const auto& [owners, refusal] : cases) {
    create(owners);
    expect(admit_node_write, refusal);
  }
  create(owner, "nodeName: other");
  expect(admit_node_write, "spec.nodeName set to itself");
  create(owner, "nodeName: x, imagePullSecrets: [{name: s}]");
  expect(admit_node_write, "reference secrets");
  creating(api::kPod);
  expect(admit_node_write, "can only create mirror pods");
}

TEST_F(PrivilegesTest, ANodeUpdatesOnlyPartsOfAStatus) {
  const std::tuple<const api::Kind*, const char*, const char*> cases[] = {
      {&api::kPod, "status: {phase: Running}", ""},
      {&api::kPod, "status: {resourceClaimStatuses: [a]}", "status.resourceClaimStatuses"},
      {&api::kPersistentVolumeClaim, "status: {capacity: {a: b}}", ""},
      {&api::kPersistentVolumeClaim, "status: {phase: Lost}", "fields other than"},
      {&api::kPersistentVolumeClaim, "metadata: {finalizers: [a]}", "fields other than"}};
  for (const auto& [kind, patch, refusal] : cases) {
    updating(*kind, "spec: {nodeName: x}", patch, kStatus);
    expect(admit_node_write, refusal);
  }
  updating(api::kPod, "", "");
  expect(admit_node_write, "unexpected operation");
  request->subresource = api::Subresource::kResize;
  expect(admit_node_write, "unexpected pod subresource");
  request->subresource = kStatus;
  expect(admit_node_write, "spec.nodeName set to itself");
}

TEST_F(PrivilegesTest, ANodeMarksTheDirectoryOfItsVolumeAndPublishesItsOwnSlices) {
  state.put(api::kNode, "x", "metadata: {labels: {a: b}}");
  for (const std::string more : {"", "other: a"}) {
    updating(api::kPersistentVolume, R"(
        metadata: {annotations: {pv.kubernetes.io/provisioned-by: coracle.io/local-path}},
        spec: {nodeAffinity: {required: {nodeSelectorTerms: [
          {matchExpressions: [{key: a, operator: Exists}]}]}}})",
             "metadata: {annotations: {coracle.io/directory-created: 'true', " + more + "}}");
    expect(admit_node_write, more.empty() ? "" : "can only remove the finalizer");
  }
  const char* const cases[][3] = {{"x-coracle.io-1", "x", ""},
                                  {"any", "other", "same NodeName"},
                                  {"other-coracle.io-1", "x", "cannot take the name"}};
  for (const auto& [slice, node, refusal] : cases) {
    name = slice;
    creating(api::kResourceSlice, join({"spec: {nodeName: ", node, "}"}));
    expect(admit_node_write, refusal);
  }
  updating(api::kResourceSlice, "spec: {nodeName: x}", "");
  expect(admit_node_write);
}

TEST_F(PrivilegesTest, ANodeOffersOnlyItsOwnCopyAndYieldsOnlyItsOwnVolume) {
  state.put(api::kNode, "x", "metadata: {labels: {a: b}}");
  // The label of the volume's node, the new annotations, and whether node x may write them.
  const char* const cases[][3] = {
      {"other", "coracle.io/newer-copy: x", ""},
      {"other", "coracle.io/newer-copy: z", "can only"},
      {"other", "coracle.io/directory-missing: 'true'", "can only"},
      {"other", "coracle.io/newer-copy: x, coracle.io/directory-missing: 'true'", "can only"},
      {"a", "coracle.io/directory-missing: 'true'", ""},
      {"a", "coracle.io/data-history: 0a", "can only"}};
  for (const auto& [label, annotations, refusal] : cases) {
    SCOPED_TRACE(annotations);
    updating(api::kPersistentVolume,
             join({"metadata: {annotations: {pv.kubernetes.io/provisioned-by: ",
                   "coracle.io/local-path}}, spec: {local: {path: /v}, nodeAffinity: {required: ",
                   "{nodeSelectorTerms: [{matchExpressions: [{operator: Exists, key: ", label,
                   "}]}]}}}"}),
             join({"metadata: {annotations: {", annotations, "}}"}));
    expect(admit_node_write, refusal);
  }
}

TEST_F(PrivilegesTest, ANodeRequestsTokensForItsPodsAndTheirDrivers) {
  state.put(api::kPod, "ns/far");
  state.put(api::kPod, "ns/p", R"(spec: {nodeName: x, volumes: [{emptyDir: {}}, {csi: {driver: a}},
      {persistentVolumeClaim: {claimName: absent}}, {persistentVolumeClaim: {claimName: c}}]})");
  state.put(api::kPersistentVolumeClaim, "ns/c", "spec: {volumeName: v}");
  state.put(api::kPersistentVolume, "v", "spec: {csi: {driver: b}}");
  for (const char* driver : {"a", "b", "c"})
    state.put(api::kCSIDriver, driver, join({"spec: {tokenRequests: [{audience: ", driver, "}]}"}));
  const auto ask = [&](std::string_view bound, std::string_view audiences) {
    creating(api::kServiceAccount, join({"spec: {boundObjectRef: {apiVersion: v1, kind: Pod, ",
                                         bound, "}, audiences: [", audiences, "]}"}));
    return admit_node_token(parts, *request, request->object);
  };
  const std::string rule =
      "{verbs: [request-serviceaccounts-token-audience], apiGroups: [''], resourceNames: [x], ";
  grant(rule + "resources: [granted]}");
  const char* own = "name: p, uid: uid-p";
  const char* const cases[][3] = {{"", "a", "not bound to a pod"},
                                  {"name: p", "a", "without a uid"},
                                  {"name: q, uid: u", "a", "not found"},
                                  {"name: p, uid: u", "a", "does not match"},
                                  {"name: far, uid: uid-far", "a", "different node"},
                                  {own, "a, b", "0 or 1 audiences"},
                                  {own, "a", ""},
                                  {own, "b", ""},
                                  {own, "granted", ""},
                                  {own, "c", "not authorized"},
                                  {own, "", "not authorized"}};
  for (const auto& [bound, audiences, refusal] : cases)
    expect(ask(bound, audiences), refusal);
  grant(rule + "resources: ['*']}");
  expect(ask(own, ""));
}

TEST_F(PrivilegesTest, GrantingMoreThanOneHoldsNeedsEscalateOrBind) {
  const char* rules = "rules: [{verbs: [get], apiGroups: [''], resources: [pods]}]";
  state.put(api::kRole, "ns/x", rules);
  const std::tuple<const api::Kind*, const char*, const char*> cases[] = {
      {&api::kRole, rules, "escalate"},
      {&api::kRoleBinding, "roleRef: {kind: Role, name: x}", "bind"}};
  for (const auto& [kind, members, verb] : cases) {
    updating(*kind, members, "metadata: {labels: {a: b}}");
    expect(admit);
    creating(*kind, members);
    expect(admit, "(groups=[\"system:nodes\"]) is attempting to grant");
    grant(
        join({"{apiGroups: [rbac.authorization.k8s.io], resources: [roles], resourceNames: [x], "
              "verbs: [",
              verb, "]}"}));
    expect(admit);
  }
  creating(api::kRoleBinding, "roleRef: {kind: ClusterRole, name: x}");
  expect(admit, "clusterroles.rbac.authorization.k8s.io \"x\" not found");
  creating(api::kClusterRole, "aggregationRule: {}");
  expect(admit, "Resources:[\"*\"], Verbs:[\"*\"]}\n{NonResourceURLs:[\"*\"]");
}

TEST_F(PrivilegesTest, ACertificateRequestNamesItsRealAuthor) {
  const char* forged =
      "spec: {uid: forged, groups: [forged], extra: {forged: [a]}}, status: {certificate: a}";
  creating(api::kCertificateSigningRequest, forged);
  expect_change(admit,
                "spec: {username: 'system:node:x', uid: null, groups: ['system:nodes'], extra: "
                "null}, status: null");
  request->object["spec"].set("signerName", "kubernetes.io/kubelet-serving");
  expect(admit, "unable to parse csr");
  request->user = {"ann", "u", {}, {{"a", "b"}}};
  expect_change(admit, "spec: {username: ann, uid: u, groups: null, extra: {a: [b]}}");
}

TEST_F(PrivilegesTest, ABootstrapperGetsOnlyNodeClientCertificatesApproved) {
  user.name = "bootstrapper";
  grant(
      "{verbs: [create], apiGroups: [certificates.k8s.io], resources: "
      "[certificatesigningrequests/nodeclient]}",
      true);
  pki::CertificateOptions subject;
  subject.common_name = "system:node:x";
  subject.organizations = {"system:nodes"};
  const std::string pem = *pki::make_signing_request(subject, *pki::make_key(random), random);
  for (const std::string_view suffix : {"", "-kubelet"}) {
    creating(api::kCertificateSigningRequest,
             join({"spec: {usages: [digital signature, client auth], request: ", base64(pem),
                   ", signerName: kubernetes.io/kube-apiserver-client", suffix, "}"}));
    expect(admit);
    const json::Node condition = request->object["status"]["conditions"].first();
    EXPECT_EQ(condition["type"].string() == "Approved", !suffix.empty());
    EXPECT_EQ(condition["status"].string() == "True", !suffix.empty());
    EXPECT_EQ(condition["message"].string().starts_with("Auto approving"), !suffix.empty());
  }
}

TEST_F(PrivilegesTest, ASignerNeedsPermissionForChangesAndItsConditionsAreDated) {
  const char* stored = R"(spec: {signerName: a.io/b}, status: {conditions: [
      {type: A, status: s, lastTransitionTime: old}, {type: B, status: s, lastTransitionTime: old}]})";
  updating(api::kCertificateSigningRequest, stored, "", kStatus);
  expect(admit);
  updating(api::kCertificateSigningRequest, stored, R"(status: {certificate: c, conditions: [
      {type: A, status: s, lastUpdateTime: own}, {type: B, status: t, lastUpdateTime: own},
      {type: C, lastTransitionTime: own}]})",
           kStatus);
  expect(admit, "not permitted to sign");
  grant(
      "{verbs: [sign], apiGroups: [certificates.k8s.io], resources: [signers], resourceNames: "
      "['a.io/*']}",
      true);
  const std::string now = rfc3339(clock.wall());
  expect_change(
      admit, join({R"(status: {conditions: [
      {type: A, status: s, lastUpdateTime: own, lastTransitionTime: old},
      {type: B, status: t, lastUpdateTime: own, lastTransitionTime: ')",
                   now, "'}, {type: C, lastTransitionTime: own, lastUpdateTime: '", now, "'}]}"}));
}

}  // namespace
}  // namespace coracle::apiserver
