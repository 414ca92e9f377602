// SPDX-License-Identifier: GPL-2.0-or-later
// What real clients send and rely on. The expected answers are kube-apiserver's.
#include <gtest/gtest.h>

#include "api/protobuf/protobuf_answer.h"
#include "apiserver/meter.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kMapA = "/api/v1/namespaces/default/configmaps/a";
constexpr std::string_view kWebs = "/apis/apps/v1/namespaces/default/deployments";
constexpr std::string_view kOneWeb = "/apis/apps/v1/namespaces/default/deployments/web";

std::string web_with(std::string_view variable) {
  return join({R"({"metadata":{"name":"web"},"spec":{"selector":{"matchLabels":{"a":"b"}},)"
               R"("template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c",)"
               R"("image":"i","env":[)",
               variable, "]}]}}}}"});
}

std::unique_ptr<Answer> put_object(Bench& bench, std::string_view path, std::string_view body) {
  return bench.call({.method = "PUT", .path = path, .body = body});
}

TEST(Clients, ChangeNothingByAnotherOrderOfKeys) {
  Bench bench;
  auto made = bench.create(kMaps, R"({"metadata":{"name":"a"},"data":{"x":"1","y":"2"}})");
  bench.world.run_for(seconds(2));
  EXPECT_EQ(put_object(bench, kMapA, R"({"data":{"y":"2","x":"1"},"metadata":{"name":"a"}})")->body,
            made->body);
  auto swapped = put_object(bench, kMapA, R"({"metadata":{"name":"a"},"data":{"x":"2","y":"1"}})");
  EXPECT_EQ(swapped->json()["data"]["x"].string(), "2");
}

TEST(Clients, ChangeNothingByLeavingOutAnEmptyString) {
  Bench bench;
  auto made = bench.create(kWebs, web_with(R"({"name":"P","value":""})"));
  EXPECT_EQ(made->body.find(R"("value":"")"), std::string::npos);
  for (const char* variable : {R"({"name":"P"})", R"({"name":"P","value":""})"})
    EXPECT_EQ(
        put_object(bench, kOneWeb, web_with(variable))->json()["metadata"]["generation"].integer(),
        1);
}

// A node's writes keep their empty strings, as all did in release 0.1.0.
TEST(Clients, DoNotRollWhatWasStoredWithAnEmptyString) {
  Bench bench;
  auto made = bench.call({.method = "POST",
                          .path = kWebs,
                          .body = web_with(R"({"name":"P","value":""})"),
                          .user = "system:node:n",
                          .groups = {"system:nodes", "system:masters"}});
  ASSERT_NE(made->body.find(R"("value":"")"), std::string::npos) << made->body;
  EXPECT_EQ(made->body.find("managedFields"), std::string::npos);  // nodes are not sent them
  EXPECT_NE(bench.get(kOneWeb)->body.find(R"("manager":"kubelet")"), std::string::npos);
  for (const char* variable : {R"({"name":"P"})", R"({"name":"P","value":""})"})
    EXPECT_EQ(
        put_object(bench, kOneWeb, web_with(variable))->json()["metadata"]["generation"].integer(),
        1);
}

TEST(Clients, KeepAnEmptyStorageClassInProtobuf) {
  Bench bench;
  const std::string wire = *api::protobuf_answer(
      R"({"kind":"PersistentVolumeClaim","apiVersion":"v1","metadata":{"name":"c"},"spec":{)"
      R"("storageClassName":"","volumeName":"","accessModes":["ReadWriteOnce"],)"
      R"("resources":{"requests":{"storage":"1Mi"}}}})");
  auto made = bench.call({.method = "POST",
                          .path = "/api/v1/namespaces/default/persistentvolumeclaims",
                          .body = wire,
                          .type = "application/vnd.kubernetes.protobuf"});
  EXPECT_EQ(json::write(made->json()["spec"]["storageClassName"]), "\"\"") << made->body;
  EXPECT_FALSE(made->json()["spec"]["volumeName"]);
}

TEST(Clients, StoreANulInDataOnly) {
  Bench bench;
  auto made = bench.create(kMaps, config_map("a", "a\\u0000b"));
  EXPECT_EQ(bench.get(kMapA)->json()["data"]["v"].string(), std::string_view("a\0b", 3));
  auto again = bench.call({.method = "PUT",
                           .path = kMapA,
                           .body = *api::protobuf_answer(made->body),
                           .type = "application/vnd.kubernetes.protobuf"});
  EXPECT_EQ(again->body, made->body);
  EXPECT_EQ(bench.create(kPods, pod("p", R"(,"hostname":"a\u0000")"))->status, 400);
}

TEST(Clients, HearOfAWrongTypeInAPatchAndOfABadTimeout) {
  Bench bench;
  bench.create(kMaps, config_map("a"));
  EXPECT_EQ(bench.merge(kMapA, R"({"data":{"v":1}})")->status, 422);
  EXPECT_EQ(bench.get(join({kMapA, "?timeout=1m0.5s"}))->status, 200);
  EXPECT_EQ(bench.get(join({kMapA, "?timeout=5"}))->status, 400);
}

TEST(Clients, EvictWithTheBetaVersionAndAreNotAskedToRetry) {
  Bench bench;
  constexpr std::string_view kBudgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
  bench.create(kPods, pod("p"));
  bench.merge(join({kPods, "/p/status"}), R"({"status":{"phase":"Running"}})");
  bench.create(kBudgets, R"({"metadata":{"name":"b"},"spec":{"selector":{},"minAvailable":1}})");
  bench.merge(join({kBudgets, "/b/status"}), R"({"status":{"observedGeneration":1}})");
  const auto evict = [&bench] {
    return bench.create(
        join({kPods, "/p/eviction"}),
        R"({"kind":"Eviction","apiVersion":"policy/v1beta1","metadata":{"name":"p"}})");
  };
  auto refused = evict();
  EXPECT_EQ(refused->status, 429) << refused->body;
  EXPECT_EQ(refused->header("retry-after"), "");
  bench.remove(join({kBudgets, "/b"}));
  EXPECT_EQ(evict()->status, 201);
}

TEST(Clients, GetTheDefaultIngressClass) {
  Bench bench;
  bench.create(
      "/apis/networking.k8s.io/v1/ingressclasses",
      R"({"metadata":{"name":"front","annotations":{)"
      R"("ingressclass.kubernetes.io/is-default-class":"true"}},"spec":{"controller":"a.b/c"}})");
  const auto class_of = [&bench](std::string_view annotations) {
    auto made = bench.create(
        "/apis/networking.k8s.io/v1/namespaces/default/ingresses?dryRun=All",
        join({R"({"metadata":{"name":"i","annotations":)", annotations,
              R"(},"spec":{"defaultBackend":{"service":{"name":"s","port":{"number":80}}}}})"}));
    return std::string(made->json()["spec"]["ingressClassName"].string(made->message()));
  };
  EXPECT_EQ(class_of("{}"), "front");
  EXPECT_EQ(class_of(R"({"kubernetes.io/ingress.class":"old"})"), "");
}

TEST(Clients, SeeAScaleAsATableAndTheStorageVersion) {
  Bench bench;
  bench.create(kWebs, web_with(""));
  auto table = bench.call({.path = join({kOneWeb, "/scale"}),
                           .accept = "application/json;as=Table;v=v1;g=meta.k8s.io"});
  EXPECT_TRUE(json::write(table->json()["rows"].first()["cells"]).starts_with(R"(["web",1,0,)"))
      << table->body;
  EXPECT_NE(bench.get("/api/v1")->body.find(R"("storageVersionHash":"qFsyl6wFWjQ=")"),
            std::string::npos);
}

TEST(Clients, AreCountedByResourceAlsoWhenTheTableIsFull) {
  const Bench bench;
  Meter meter;
  Request request;
  request.kind = &api::kPod;
  for (int code = 200; code < 1500; ++code)
    meter.count(request, code);
  meter.count(request, 200);
  EXPECT_NE(
      meter.text(bench.budget).find(R"(resource="pods",subresource="",verb="GET",version="v1"} 2)"),
      std::string::npos);
}

}  // namespace
}  // namespace coracle::apiserver
