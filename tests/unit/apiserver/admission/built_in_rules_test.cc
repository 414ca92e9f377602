// SPDX-License-Identifier: GPL-2.0-or-later
// What the built-in admission plugins add to objects, and what they refuse.
#include "api/crd/custom_kinds.h"
#include "apiserver/admission/large_pods.h"
#include "apiserver/admission/limit_ranger.h"
#include "apiserver/admission/pod_admission.h"
#include "tests/unit/apiserver/admission/admission_fixture.h"

namespace coracle::apiserver {
namespace {

class BuiltInRulesTest : public AdmissionFixture {
 protected:
  using Cases = std::initializer_list<std::pair<std::string_view, std::string_view>>;
  void creating_pod(std::string_view spec) {
    creating(api::kPod, join({"metadata: {}, spec: {", spec, "}"}));
  }
  void expect_additions(Admit rule, Cases cases) {
    for (const auto& [spec, added] : cases) {
      creating_pod(spec);
      expect_change(rule, join({"spec: {", added, "}"}));
    }
  }
  void expect_refusals(Admit rule, Cases cases) {
    for (const auto& [spec, refusal] : cases) {
      creating_pod(spec);
      expect(rule, refusal);
    }
  }
};

TEST_F(BuiltInRulesTest, APodGetsTheTokenAndPullSecretsOfItsAccount) {
  const std::string path = "mountPath: /var/run/secrets/kubernetes.io/serviceaccount";
  const std::string mounted =
      "[{volumeMounts: [{name: kube-api-access-1, readOnly: true, " + path + "}]}]";
  state.put(api::kServiceAccount, "ns/default");
  state.put(api::kServiceAccount, "ns/a",
            "automountServiceAccountToken: false, imagePullSecrets: [s]");
  const std::string named = "serviceAccountName: default, serviceAccount: default, ";
  expect_additions(
      admit_service_account,
      {{"serviceAccount: a, containers: [{}]", "serviceAccountName: a, imagePullSecrets: [s]"},
       {"serviceAccountName: a, imagePullSecrets: [own]", "serviceAccount: a"},
       {"automountServiceAccountToken: false, containers: [{}]", named},
       {"containers: " + mounted, named},
       {"volumes: [{name: v}, {name: kube-api-access-1}], initContainers: [{}]",
        named + "initContainers: " + mounted}});
  expect_refusals(admit_service_account,
                  {{"serviceAccountName: b", "serviceaccount \"b\" not found"},
                   {"containers: [{volumeMounts: [{mountPath: /a}]}]", ""}});
  EXPECT_TRUE(has_exactly(request->object["spec"]["volumes"].first()["projected"], R"(
      defaultMode: 420, sources: [{serviceAccountToken: {expirationSeconds: 3607, path: token}},
      {configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}},
      {downwardAPI: {items: [
        {path: namespace, fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}]}}])"));
  for (const char* spec : {"serviceAccount: a", "imagePullSecrets: [{name: s}]",
                           "volumes: [{projected: {sources: [{serviceAccountToken: {}}]}}]"}) {
    creating(api::kPod, join({"metadata: {annotations: {kubernetes.io/config.mirror: a}}, spec: {",
                              spec, "}"}));
    expect(admit_service_account, "a mirror pod may not");
  }
}

TEST_F(BuiltInRulesTest, APodToleratesALostNodeForFiveMinutesUnlessItSaysOtherwise) {
  expect_additions(admit_tolerations, {{"tolerations: [{operator: Exists}]", ""},
                                       {"tolerations: [{key: node.kubernetes.io/not-ready}]",
                                        R"(tolerations: [{key: node.kubernetes.io/not-ready},
          {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute,
           tolerationSeconds: 300}])"}});
  updating(api::kPod, "spec: {}", "", api::Subresource::kStatus);
  expect_change(admit_tolerations, "");
}

TEST_F(BuiltInRulesTest, PriorityComesFromTheClassOrTheLowestDefault) {
  const std::string preempts = "preemptionPolicy: PreemptLowerPriority, priority: ";
  state.put(api::kPriorityClass, "plain", "value: 1");
  expect_additions(admit_priority,
                   {{"", preempts + "0"},
                    {"priorityClassName: plain", preempts + "1"},
                    {"priorityClassName: system-cluster-critical", preempts + "2000000000"},
                    {"priorityClassName: system-node-critical", preempts + "2000001000"}});
  for (const char* each : {"a", "c"})
    state.put(api::kPriorityClass, each, "value: 9, globalDefault: true");
  state.put(api::kPriorityClass, "b", "value: 5, globalDefault: true, preemptionPolicy: Never");
  expect_additions(admit_priority,
                   {{"", "priorityClassName: b, priority: 5, preemptionPolicy: Never"}});
  expect_refusals(admit_priority, {{"priorityClassName: d", "no PriorityClass with name d"},
                                   {"priority: 6", "computed 5"},
                                   {preempts + "5", "computed Never"}});
  updating(api::kPod, "spec: {priority: 3, preemptionPolicy: Never}",
           "spec: {priority: null, preemptionPolicy: Own}");
  expect_change(admit_priority, "spec: {priority: 3}");
}

TEST_F(BuiltInRulesTest, ARuntimeClassAloneDecidesHandlerAndOverhead) {
  state.put(api::kRuntimeClass, "vm", "handler: kata");
  state.put(api::kRuntimeClass, "r",
            "handler: runc, overhead: {podFixed: {cpu: 1}}, scheduling: {nodeSelector: {a: b}, "
            "tolerations: [s, t]}");
  expect_additions(admit_runtime_class,
                   {{"runtimeClassName: r, tolerations: [t]",
                     "overhead: {cpu: 1}, nodeSelector: {a: b}, tolerations: [t, s]"}});
  expect_refusals(admit_runtime_class,
                  {{"overhead: {}", "without corresponding"},
                   {"runtimeClassName: q", "not found"},
                   {"runtimeClassName: r, overhead: {cpu: 2}", "doesn't match"},
                   {"runtimeClassName: r, nodeSelector: {a: c}", "conflict"}});
  const std::string handler = "metadata: {annotations: {coracle.io/runtime-handler: kata}}";
  creating_pod("runtimeClassName: vm");
  expect_change(admit_runtime_class, handler);
  updating(api::kPod, handler + ", spec: {runtimeClassName: deleted}",
           "metadata: {annotations: null}");
  expect_change(admit_runtime_class, handler);
}

TEST_F(BuiltInRulesTest, APodGetsTheZoneOfItsNodeAndCannotOutgrowIt) {
  const std::string zone = "metadata: {labels: {topology.kubernetes.io/zone: z}}";
  const auto resize = [&](std::string_view cpu) {
    updating(api::kPod, "spec: {nodeName: a}",
             join({"spec: {containers: [{resources: {requests: {cpu: '", cpu, "'}}}]}"}),
             api::Subresource::kResize);
    return admit_resize(parts, *request);
  };
  expect(resize("1"), "node \"a\" not found");
  state.put(api::kNode, "a", zone + ", status: {allocatable: {cpu: '1'}}");
  expect(resize("1"));
  expect(resize("2"), "resources: cpu, requested: 2000, allocatable: 1000");
  EXPECT_EQ(resize("2").error().causes.size(), 1u);
  creating_pod("nodeName: a");
  expect_change(admit_topology, zone);
}

TEST_F(BuiltInRulesTest, ALimitRangeBoundsThePeakOfAWholePod) {
  state.put(api::kLimitRange, "ns/a",
            "spec: {limits: [{type: Pod, min: {cpu: '2'}, max: {cpu: '3'}, maxLimitRequestRatio: "
            "{cpu: '1'}}]}");
  const std::string two = "resources: {requests: {cpu: 2}, limits: {cpu: 2}}";
  expect_refusals(
      admit_limits,
      {{two, ""},
       {"containers: [{}]",
        "[minimum cpu usage per Pod is 2.  No request is specified, maximum cpu usage per Pod is "
        "3.  No limit is specified"},
       {"containers: [{" + two + "}, {" + two + "}]",
        "forbidden: maximum cpu usage per Pod is 3, but limit is 4"},
       {"containers: [{" + two + "}], initContainers: [{" + two + "}]", ""},
       {"containers: [{" + two + "}], initContainers: [{restartPolicy: Always, " + two + "}]",
        "limit is 4"},
       {"containers: [{" + two + "}], initContainers: [{resources: {limits: {cpu: 9}}}]",
        "limit is 9"},
       {"resources: {requests: {cpu: 2}, limits: {cpu: 3}}",
        "per Pod is 1, but provided ratio is 1.5"}});
  updating(api::kPod, "spec: {}", "");
  expect(admit_limits);
  request->subresource = api::Subresource::kResize;
  expect(admit_limits, "No request");
}

TEST_F(BuiltInRulesTest, ARatioNeedsBothAmountsWhichAnotherLimitRangeMaySupply) {
  state.put(api::kLimitRange, "ns/a",
            "spec: {limits: [{type: Container, maxLimitRequestRatio: {cpu: '2'}}]}");
  expect_refusals(
      admit_limits,
      {{"containers: [{}]", "but no request is specified or request is 0"},
       {"containers: [{resources: {requests: {cpu: 1}}}]",
        "forbidden: cpu max limit to request ratio per Container is 2, but no limit is specified"},
       {"containers: [{resources: {limits: {cpu: 1}}}]", ""},
       {"containers: [{resources: {limits: {cpu: malformed}}}, null]", ""}});
  state.put(api::kLimitRange, "ns/b",
            "spec: {limits: [{type: Container, default: {cpu: 2}, defaultRequest: {cpu: 1}}]}");
  expect_additions(
      admit_limits,
      {{"containers: [{}]", "containers: [{resources: {limits: {cpu: 2}, requests: {cpu: 1}}}]"}});
  updating(api::kPod, "spec: {containers: [{}]}", "", api::Subresource::kResize);
  expect(admit_limits, "no request");
}

TEST_F(BuiltInRulesTest, AClaimIsProtectedBoundedAndGrowsOnlyIfItsClassAllows) {
  const api::Kind& claim = api::kPersistentVolumeClaim;
  creating(claim, "metadata: {finalizers: [a]}, spec: {}");
  expect_change(admit, "metadata: {finalizers: [a, kubernetes.io/pvc-protection]}");
  state.put(api::kStorageClass, "c",
            "metadata: {annotations: {storageclass.kubernetes.io/is-default-class: 'true'}}");
  expect_change(admit, "spec: {storageClassName: c}");
  request->object["spec"].set("storageClassName", "");
  expect_change(admit, "");
  creating(api::kPersistentVolume);
  expect_change(admit, "metadata: {finalizers: [kubernetes.io/pv-protection]}");
  state.put(
      api::kLimitRange, "ns/a",
      "spec: {limits: [{type: PersistentVolumeClaim, min: {storage: 2}, max: {storage: 3}}]}");
  for (const auto& [size, refusal] :
       Cases{{"1", "minimum"}, {"2", ""}, {"4", "maximum"}, {"3", "must support resize"}}) {
    updating(claim, "spec: {storageClassName: c, resources: {requests: {storage: '2'}}}",
             join({"spec: {resources: {requests: {storage: '", size, "'}}}"}));
    expect(admit, refusal);
  }
  state.put(api::kStorageClass, "c", "allowVolumeExpansion: true");
  expect(admit);
}

TEST_F(BuiltInRulesTest, AnIngressGetsTheNewestDefaultClass) {
  for (const auto& [each, created] : Cases{{"a", "2020"}, {"b", "2022"}, {"c", "2021"}})
    state.put(api::kIngressClass, each,
              join({"metadata: {annotations: {ingressclass.kubernetes.io/is-default-class: "
                    "'true'}, creationTimestamp: '",
                    created, "'}"}));
  creating(api::kIngress);
  expect_change(admit, "spec: {ingressClassName: b}");
  creating(api::kIngress, "spec: {ingressClassName: own}");
  expect_change(admit, "");
}

TEST_F(BuiltInRulesTest, ANewTimeZoneMustBeInTheDatabase) {
  parts.disk = &world.machine().disk();
  ASSERT_TRUE(parts.disk->make_directories("/usr/share/zoneinfo"));
  ASSERT_TRUE(parts.disk->write_file("/usr/share/zoneinfo/CET", "TZif2", 0644));
  for (const auto& [zone, refusal] : Cases{{"UTC", ""},
                                           {"CET", ""},
                                           {"Stored", ""},
                                           {"null", ""},
                                           {"Mars", "unknown time zone Mars: the server has no"}}) {
    updating(api::kCronJob, "spec: {timeZone: Stored}", join({"spec: {timeZone: ", zone, "}"}));
    expect(admit, refusal);
  }
}

TEST_F(BuiltInRulesTest, ANewObjectNeedsALivingNamespaceUntilItIsStored) {
  name = "";
  creating(api::kSecret, "metadata: {generateName: s-}");
  expect(admit_whole);
  ASSERT_EQ(request->claims.size(), 1u);
  EXPECT_EQ(request->claims[0].name, api::storage_key(api::kNamespace, "", "ns"));
  state.put(api::kNamespace, "ns", "metadata: {deletionTimestamp: '2020-01-01T00:00:00Z'}");
  expect(admit_whole, "secrets \"s-\" is forbidden: unable to create new content");
  creating(api::kSecret);
  expect(admit, "secrets is forbidden");
  EXPECT_EQ(admit(parts, *request).error().causes.size(), 1u);
  state.erase(api::kNamespace, "ns");
  expect(admit, "not found");
  EXPECT_EQ(request->about.value_or(About()).resource, "namespaces");
  creating(api::kClusterRole);
  expect(admit_whole);
  EXPECT_TRUE(request->claims.empty());
}

TEST_F(BuiltInRulesTest, SomeDeletionsAreRefusedAndThatOfAServerWarns) {
  for (const api::Kind* kind : {&api::kNamespace, &api::kNode}) {
    for (const char* each : {"default", "a"}) {
      name = each;
      deleting(*kind);
      expect(admit_delete,
             kind == &api::kNamespace && name == "default" ? "may not be deleted" : "");
      EXPECT_EQ(request->warnings.size(), kind == &api::kNode && name == "a" ? 1u : 0u);
    }
  }
  name = "coracle-auth-1";
  deleting(api::kConfigMap);
  request->ns = "kube-system";
  expect(admit_delete, "only the servers write credential records");
}

TEST_F(BuiltInRulesTest, APodsListsMayNotGrowBeyondTheirLimits) {
  expect_refusals(admit, {{"ephemeralContainers: [{}]", "cannot be set on create"}});
  for (const auto& [list, limit] :
       {std::pair("imagePullSecrets", 1024), {"ephemeralContainers", 256}}) {
    for (const int count : {limit, limit + 1}) {
      updating(api::kPod, "spec: {}", "");
      for (int i = 0; i < count; ++i)
        request->object["spec"].array(list).append_object().set("name", std::to_string(i));
      request->effect.text = json::write(request->object);
      expect(admit_large_pod(parts, *request), count > limit ? "at most" : "");
      request->subresource = api::Subresource::kBinding;
      expect(admit_large_pod(parts, *request));
    }
  }
}

TEST_F(BuiltInRulesTest, OnlyOtherRunningPodsCountAgainstALargeOne) {
  const std::string large = "spec: {hostname: " + std::string(140'000, 'a') + "}";
  state.put(api::kPod, "ns/ended", large + ", status: {phase: Failed}");
  updating(api::kPod, large, "");
  request->effect.text.resize(8 << 20);
  expect(admit_large_pod(parts, *request));
  state.put(api::kPod, "ns/running", large);
  expect(admit_large_pod(parts, *request), "too large");
  request->kind = &api::kSecret;
  expect(admit_large_pod(parts, *request));
}

TEST_F(BuiltInRulesTest, ANewCustomObjectNeedsALivingDefinitionUntilItIsStored) {
  api::CustomKind* kind = api::intern_custom_kind("rules.io", "things", "v1", "Thing", false);
  creating(*kind);
  kind->terminating = true;
  expect(admit_whole, "terminating");
  kind->terminating = false;
  expect(admit_whole);
  ASSERT_EQ(request->claims.size(), 1u);
  EXPECT_EQ(request->claims[0].name,
            api::storage_key(api::kCustomResourceDefinition, "", "things.rules.io"));
}

}  // namespace
}  // namespace coracle::apiserver
