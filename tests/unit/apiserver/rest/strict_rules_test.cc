// SPDX-License-Identifier: GPL-2.0-or-later
// The checks that apply only to API clients. tests/beside compares them with kube-apiserver's.
#include <gtest/gtest.h>

#include "api/protobuf/protobuf_answer.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kVolumes = "/api/v1/persistentvolumes";
constexpr std::string_view kTemplates = "/api/v1/namespaces/default/podtemplates";
constexpr std::string_view kTemplate = "/api/v1/namespaces/default/podtemplates/t";

std::string volume_with(std::string_view members) {
  return join({R"({"metadata":{"name":"v"},"spec":{"accessModes":["ReadWriteOnce"],)"
               R"("capacity":{"storage":"1Mi"},)",
               members, "}}"});
}

std::string template_with(std::string_view volumes) {
  return join({R"({"kind":"PodTemplate","apiVersion":"v1","metadata":{"name":"t"},"template":{)"
               R"("spec":{"containers":[{"name":"c","image":"i"}],"volumes":[)",
               volumes, "]}}}"});
}

// As a controller, and so as an earlier release did for any client.
void store_template(Bench& bench, std::string_view volumes) {
  struct Receiver {
    void on_answer(const Result<api::ObjectRef>& answer) { is_stored = answer.has_value(); }
    bool is_stored = false;
    Callback<Result<api::ObjectRef>> callback() { return {this, &Receiver::on_answer}; }
    Handle handle;
  } caller;
  LocalClient client(*bench.server, {"controller", {"system:masters"}});
  api::Call call;
  call.key = {&api::kPodTemplate, "default", "t"};
  call.body = template_with(volumes);
  caller.handle += client.submit(std::move(call), caller.callback());
  bench.settle();
  ASSERT_TRUE(caller.is_stored);
}

std::string_view first_field(Answer& answer) {
  return answer.json()["details"]["causes"].first()["field"].string();
}

TEST(StrictRules, RefuseANewObjectAndNameTheField) {
  struct Refusal {
    std::string_view path;
    std::string body;
    std::string_view field;
  };
  const auto object = [](std::string_view spec) {
    return join({R"({"metadata":{"name":"a"},"spec":)", spec, "}"});
  };
  constexpr std::string_view kServices = "/api/v1/namespaces/default/services";
  const Refusal refusals[] = {
      {kPods, pod("a", R"(,"runtimeClassName":"")"), "spec.runtimeClassName"},
      {kPods, pod("a", R"(,"securityContext":{"fsGroupChangePolicy":""})"),
       "spec.securityContext.fsGroupChangePolicy"},
      {kPods, pod("a", R"(,"volumes":[{"name":"v","image":{"reference":"i","pullPolicy":"No"}}])"),
       "spec.volumes[0].image.pullPolicy"},
      {kVolumes, volume_with(R"("hostPath":{"path":"/a"},"volumeMode":"")"), "spec.volumeMode"},
      {kVolumes, volume_with(R"("hostPath":{"path":"/a/../b"})"), "spec.hostPath.path"},
      {kVolumes, volume_with(R"("nfs":{"path":"/a"})"), "spec.nfs.server"},
      {kVolumes, volume_with(R"("rbd":{"monitors":["a"]})"), "spec.rbd.image"},
      {kServices, object(R"({"ports":[{"port":1,"appProtocol":""}]})"),
       "spec.ports[0].appProtocol"},
      {kServices, object(R"({"ports":[{"port":1}],"trafficDistribution":"Near"})"),
       "spec.trafficDistribution"},
      {"/apis/policy/v1/namespaces/default/poddisruptionbudgets", object(R"({"minAvailable":""})"),
       "spec.minAvailable"},
      {"/apis/networking.k8s.io/v1/ingressclasses", object(R"({"controller":"traefik"})"),
       "spec.controller"},
      {"/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers",
       object(R"({"maxReplicas":2,"scaleTargetRef":{"kind":"Deployment","name":"a"}})"),
       "spec.scaleTargetRef.apiVersion"},
      {"/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings",
       object(R"({"policyName":"A","validationActions":["Deny"]})"), "spec.policyName"},
  };
  Bench bench;
  for (const Refusal& each : refusals) {
    auto answer = bench.create(each.path, each.body);
    EXPECT_EQ(answer->status, 422) << each.body;
    EXPECT_EQ(first_field(*answer), each.field) << answer->body;
  }
}

TEST(StrictRules, RefuseAnEmptyChoiceInProtobufToo) {
  Bench bench;
  const auto create = [&](std::string_view path, std::string_view json) {
    return bench.call({.method = "POST",
                       .path = path,
                       .body = *api::protobuf_answer(json),
                       .type = "application/vnd.kubernetes.protobuf"});
  };
  EXPECT_EQ(first_field(*create(kPods, pod("a", R"(,"preemptionPolicy":"")"))),
            "spec.preemptionPolicy");
  EXPECT_EQ(first_field(*create("/apis/policy/v1/namespaces/default/poddisruptionbudgets",
                                R"({"kind":"PodDisruptionBudget","apiVersion":"policy/v1",)"
                                R"("metadata":{"name":"a"},"spec":{"minAvailable":""}})")),
            "spec.minAvailable");
}

TEST(StrictRules, CoverStatuses) {
  Bench bench;
  ASSERT_EQ(bench.create(kPods, pod("a"))->status, 201);
  auto answer = bench.merge(join({kPods, "/a/status"}), R"({"status":{"conditions":[{}]}})");
  EXPECT_EQ(first_field(*answer), "status.conditions[0].type") << answer->body;
  answer = bench.merge(join({kPods, "/a/status"}), R"({"status":{"qosClass":"Guaranteed"}})");
  EXPECT_EQ(first_field(*answer), "status.qosClass") << answer->body;
}

TEST(StrictRules, RefuseAnUpdateOnlyForTheErrorsThatItAdds) {
  constexpr std::string_view kWrong = R"({"name":"a","csi":{"driver":""}})";
  Bench bench;
  store_template(bench, kWrong);
  const auto put = [&](std::string_view volumes) {
    return bench.call({.method = "PUT", .path = kTemplate, .body = template_with(volumes)})->status;
  };
  EXPECT_EQ(bench.merge(kTemplate, R"({"metadata":{"labels":{"a":"b"}}})")->status, 200);
  EXPECT_EQ(put(join({R"({"name":"first"},)", kWrong})), 200);
  EXPECT_EQ(put(join({R"({"name":"b","csi":{"driver":""}},)", kWrong})), 422);
  EXPECT_EQ(put(R"({"name":"a"})"), 200);
  EXPECT_EQ(put(kWrong), 422);
}

TEST(StrictRules, LetAnObjectWithMoreErrorsThanAreListedBeUpdated) {
  std::string volumes = R"({"name":"first"})";
  for (int i = 0; i < 100; ++i)
    volumes += join({R"(,{"name":"v)", std::to_string(i), R"(","csi":{"driver":"_)",
                     std::to_string(i), R"("}})"});
  Bench bench;
  store_template(bench, volumes);
  auto answer = bench.call({.method = "PATCH",
                            .path = kTemplate,
                            .body = R"([{"op":"remove","path":"/template/spec/volumes/1"}])",
                            .type = "application/json-patch+json"});
  EXPECT_EQ(answer->status, 200) << answer->body;
}

// The default has replaced the "" in what is stored.
TEST(StrictRules, LetAManifestWithAnEmptyChoiceApplyAgain) {
  constexpr std::string_view kEmptyMode =
      R"({"name":"a","ephemeral":{"volumeClaimTemplate":{"spec":{"volumeMode":"",)"
      R"("accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Mi"}}}}}})";
  const std::string manifest = template_with(kEmptyMode);
  Bench bench;
  EXPECT_EQ(bench.create(kTemplates, manifest)->status, 422);
  store_template(bench, kEmptyMode);
  EXPECT_EQ(bench.call({.method = "PUT", .path = kTemplate, .body = manifest})->status, 200);
  EXPECT_EQ(bench
                .call({.method = "PATCH",
                       .path = join({kTemplate, "?fieldManager=m&force=true"}),
                       .body = manifest,
                       .type = "application/apply-patch+yaml"})
                ->status,
            200);
}

}  // namespace
}  // namespace coracle::apiserver
