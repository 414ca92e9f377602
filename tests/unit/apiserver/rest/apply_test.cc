// SPDX-License-Identifier: GPL-2.0-or-later
// Server-side apply: ownership, conflicts, force, what is dropped, and that applying twice is
// applying once.
#include <ctime>

#include <gtest/gtest.h>

#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kDeployments = "/apis/apps/v1/namespaces/default/deployments";

std::unique_ptr<Answer> apply(Bench& bench,
                              std::string_view path,
                              std::string_view manager,
                              std::string_view body,
                              std::string_view more = {}) {
  return bench.call({.method = "PATCH",
                     .path = join({path, "?fieldManager=", manager, more}),
                     .body = body,
                     .type = "application/apply-patch+yaml"});
}

std::string map_of(std::string_view data) {
  return join(
      {R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"a"},"data":)", data, "}"});
}

std::string path(std::string_view collection, std::string_view name) {
  return join({collection, "/", name});
}

const json::Node entry_of(const Answer& answer, std::string_view manager) {
  for (const json::Node entry : answer.trees.back().root()["metadata"]["managedFields"]) {
    if (entry["manager"].string() == manager) return entry;
  }
  return {};
}

TEST(Apply, CreatesAndOwnsWhatItSets) {
  Bench bench;
  auto made = apply(bench, path(kMaps, "a"), "ann", map_of(R"({"x":"1"})"));
  EXPECT_EQ(made->status, 201) << made->body;
  made->json();
  EXPECT_EQ(json::write(entry_of(*made, "ann")["fieldsV1"]), R"({"f:data":{"f:x":{}}})");
  EXPECT_EQ(entry_of(*made, "ann")["operation"].string(), "Apply");
  auto again = apply(bench, path(kMaps, "a"), "ann", map_of(R"({"x":"1"})"));
  EXPECT_EQ(again->status, 200);
  EXPECT_EQ(again->json()["metadata"]["resourceVersion"].string(),
            made->json()["metadata"]["resourceVersion"].string());
}

TEST(Apply, RefusesWithoutAManagerAndForceWithoutApply) {
  Bench bench;
  auto nobody = apply(bench, path(kMaps, "a"), "", map_of("{}"));
  EXPECT_EQ(nobody->status, 422);
  EXPECT_EQ(nobody->message(),
            "PatchOptions.meta.k8s.io \"\" is invalid: fieldManager: Required value: is required "
            "for apply patch");
  bench.create(kMaps, config_map("a"));
  EXPECT_EQ(bench.merge(join({path(kMaps, "a"), "?force=true"}), "{}")->status, 422);
  EXPECT_EQ(apply(bench, path(kMaps, "a"), "ann", R"({"kind":"Secret","apiVersion":"v1"})")->status,
            400);
  EXPECT_EQ(apply(bench, path(kMaps, "b"), "ann", map_of("{}"))->status, 400);
}

TEST(Apply, RefusesWhatTheSchemaDoesNotDeclare) {
  Bench bench;
  auto unknown =
      apply(bench, path(kMaps, "a"), "ann",
            R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"a"},"dota":1})");
  EXPECT_EQ(unknown->status, 500);
  EXPECT_EQ(unknown->message(),
            "failed to create typed patch object (default/a; v1, Kind=ConfigMap): .dota: field not "
            "declared in schema");
  constexpr std::string_view kTwice =
      "kind: ConfigMap\napiVersion: v1\nmetadata:\n  name: a\ndata:\n  x: a\n  x: b\n  y: c\n";
  auto twice = apply(bench, path(kMaps, "a"), "ann", kTwice, "&fieldValidation=Strict");
  EXPECT_EQ(twice->status, 400);
  EXPECT_NE(twice->message().find("line 7: key \"x\" already set in map"), std::string_view::npos)
      << twice->message();
  EXPECT_EQ(apply(bench, path(kMaps, "a"), "ann", kTwice)->status, 201);
}

TEST(Apply, ConflictsUntilForced) {
  Bench bench;
  apply(bench, path(kMaps, "a"), "ann", map_of(R"({"x":"1","y":"1"})"));
  auto same = apply(bench, path(kMaps, "a"), "bob", map_of(R"({"x":"1"})"));
  EXPECT_EQ(same->status, 200) << same->body;
  auto clash = apply(bench, path(kMaps, "a"), "bob", map_of(R"({"x":"2"})"));
  EXPECT_EQ(clash->status, 409);
  EXPECT_EQ(clash->reason(), "Conflict");
  EXPECT_EQ(clash->message(), "Apply failed with 1 conflict: conflict with \"ann\": .data.x");
  EXPECT_EQ(clash->json()["details"]["causes"].first()["reason"].string(), "FieldManagerConflict");
  EXPECT_EQ(clash->json()["details"]["causes"].first()["field"].string(), ".data.x");
  auto forced = apply(bench, path(kMaps, "a"), "bob", map_of(R"({"x":"2"})"), "&force=true");
  EXPECT_EQ(forced->status, 200);
  EXPECT_EQ(forced->json()["data"]["x"].string(), "2");
  EXPECT_EQ(json::write(entry_of(*forced, "ann")["fieldsV1"]), R"({"f:data":{"f:y":{}}})");
}

TEST(Apply, RemovesWhatItDropsUnlessAnotherKeepsIt) {
  Bench bench;
  apply(bench, path(kMaps, "a"), "ann", map_of(R"({"x":"1","y":"1","z":"1"})"));
  apply(bench, path(kMaps, "a"), "bob", map_of(R"({"y":"1"})"));
  auto less = apply(bench, path(kMaps, "a"), "ann", map_of(R"({"x":"1"})"));
  EXPECT_EQ(json::write(less->json()["data"]), R"({"x":"1","y":"1"})");
  auto none = apply(bench, path(kMaps, "a"), "ann",
                    R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"a"}})");
  EXPECT_EQ(json::write(none->json()["data"]), R"({"y":"1"})");
}

TEST(Apply, TracksWhoUpdatesWhatWasApplied) {
  Bench bench;
  apply(bench, path(kMaps, "a"), "ann", map_of(R"({"x":"1"})"));
  auto updated =
      bench.merge(join({path(kMaps, "a"), "?fieldManager=joe"}), R"({"data":{"x":"2","w":"1"}})");
  updated->json();
  EXPECT_EQ(json::write(entry_of(*updated, "joe")["fieldsV1"]),
            R"({"f:data":{"f:w":{},"f:x":{}}})");
  auto clash = apply(bench, path(kMaps, "a"), "ann", map_of(R"({"x":"1"})"));
  EXPECT_EQ(clash->status, 409);
  EXPECT_NE(clash->message().find("conflict with \"joe\" using v1: "), std::string_view::npos);
}

TEST(Apply, TakesOverWhatWasThereBefore) {
  Bench bench;
  bench.create(kMaps, config_map("a"));
  bench.merge(path(kMaps, "a"), R"({"metadata":{"managedFields":[{}]}})");  // as 0.1.0 stored it
  EXPECT_FALSE(
      bench.merge(path(kMaps, "a"), R"({"data":{"w":"1"}})")->json()["metadata"]["managedFields"]);
  auto clash = apply(bench, path(kMaps, "a"), "ann", map_of(R"({"v":"2"})"));
  EXPECT_EQ(clash->status, 409);
  EXPECT_NE(clash->message().find("\"before-first-apply\" using v1"), std::string_view::npos);
  bench.create(kMaps, R"({"metadata":{"name":"k","annotations":{)"
                      R"("kubectl.kubernetes.io/last-applied-configuration":)"
                      R"("{\"data\":{\"v\":\"1\"}}"}},"data":{"v":"1","w":"1"}})");
  const auto kubectl = [&](std::string_view data) {
    return apply(bench, path(kMaps, "k"), "kubectl",
                 join({R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"k"},"data":)",
                       data, "}"}));
  };
  EXPECT_EQ(kubectl(R"({"w":"2"})")->status, 409);
  EXPECT_EQ(kubectl(R"({"v":"2"})")->status, 200);
}

TEST(Apply, ByKubectlStopsAtWhatChangedSinceItsClientSideApply) {
  for (const bool tracked : {true, false}) {
    Bench bench;
    bench.create(kMaps, R"({"metadata":{"name":"a","annotations":{)"
                        R"("kubectl.kubernetes.io/last-applied-configuration":)"
                        R"("{\"data\":{\"v\":\"1\",\"w\":\"1\"}}"}},"data":{"v":"1","w":"1"}})");
    if (!tracked) bench.merge(path(kMaps, "a"), R"({"metadata":{"managedFields":[{}]}})");
    bench.merge(path(kMaps, "a"), R"({"data":{"v":"hotfix"}})");
    auto clash = apply(bench, path(kMaps, "a"), "kubectl", map_of(R"({"v":"1","w":"2"})"));
    EXPECT_TRUE(clash->message().starts_with("Apply failed with 1 conflict")) << clash->body;
    auto done = apply(bench, path(kMaps, "a"), "kubectl", map_of(R"({"w":"2"})"));
    EXPECT_EQ(done->json()["metadata"]["annotations"].first().string(),
              R"({"apiVersion":"v1","data":{"w":"2"},"kind":"ConfigMap","metadata":{"name":"a",)"
              "\"namespace\":\"default\"}}\n");
  }
}

TEST(Apply, FindsManagersFromTheFirstWriteOnButNotForWhatAdmissionAdds) {
  Bench bench;
  auto made = bench.create(join({kPods, "?fieldManager=ann"}), pod("a"));
  ASSERT_TRUE(made->json()["spec"]["tolerations"]);
  const json::Node spec = entry_of(*made, "ann")["fieldsV1"]["f:spec"];
  EXPECT_TRUE(spec["f:dnsPolicy"] && !spec["f:tolerations"] && !spec["."]) << made->body;
  EXPECT_NE(bench.get("/api/v1/namespaces/kube-system")->body.find(R"("manager":"kube-apiserver")"),
            std::string::npos);
  auto lease = bench.create("/apis/coordination.k8s.io/v1/namespaces/default/leases",
                            R"({"metadata":{"name":"l"},"spec":{"holderIdentity":"a"}})");
  EXPECT_EQ(lease->body.find("managedFields"), std::string::npos);
}

TEST(Apply, OrdersItemsAndRemovesOneThatAnotherHasUpdated) {
  Bench bench;
  constexpr std::string_view kTemplate = "/api/v1/namespaces/default/podtemplates/t";
  const auto names = [&](std::string_view order) {
    std::string containers;
    for (const char name : order)
      containers += join({"{name: ", {&name, 1}, ", image: i},"});
    auto done = apply(bench, kTemplate, "ann",
                      join({"{kind: PodTemplate, apiVersion: v1, template: {spec: {containers: [",
                            containers, "]}}}"}));
    std::string out(done->message());
    for (const json::Node each : done->json()["template"]["spec"]["containers"])
      out += each["name"].string();
    return out;
  };
  EXPECT_EQ(names("abc"), "abc");
  EXPECT_EQ(names("cdab"), "cdab");
  bench.call(
      {.method = "PATCH",
       .path = kTemplate,
       .body = R"([{"op":"replace","path":"/template/spec/containers/0/image","value":"j"}])",
       .type = "application/json-patch+json"});
  EXPECT_EQ(names("ab"), "ab");
}

TEST(Apply, StoresWithoutManagersWhatTheyWouldNestTooDeeply) {
  std::string nested = "1";
  for (int level = 0; level < 254; ++level)
    nested = join({R"({"a":)", nested, "}"});
  Bench bench;
  constexpr std::string_view kRevisions = "/apis/apps/v1/namespaces/default/controllerrevisions";
  auto made = bench.create(kRevisions,
                           join({R"({"metadata":{"name":"r"},"revision":1,"data":)", nested, "}"}));
  EXPECT_EQ(made->status, 201) << made->message();
  EXPECT_EQ(bench.remove(path(kRevisions, "r"))->status, 200);
}

constexpr std::string_view kWeb =
    R"({"kind":"Deployment","apiVersion":"apps/v1","metadata":{"name":"web"},"spec":{)"
    R"("selector":{"matchLabels":{"a":"b"}},"template":{"metadata":{"labels":{"a":"b"}},)"
    R"("spec":{"containers":[{"name":"c","image":"i","ports":[{"containerPort":80}],)"
    R"("env":[{"name":"X","value":"1"}]}]}}}})";

TEST(Apply, MergesListsByTheirKeys) {
  Bench bench;
  auto made = apply(bench, path(kDeployments, "web"), "ann", kWeb);
  EXPECT_EQ(made->status, 201) << made->body;
  made->json();
  const json::Node fields = entry_of(*made, "ann")["fieldsV1"]["f:spec"]["f:template"]["f:spec"];
  EXPECT_EQ(json::write(fields["f:containers"]),
            R"({"k:{\"name\":\"c\"}":{".":{},"f:env":{"k:{\"name\":\"X\"}":{".":{},"f:name":{},)"
            R"("f:value":{}}},"f:image":{},"f:name":{},"f:ports":{)"
            R"("k:{\"containerPort\":80,\"protocol\":\"TCP\"}":{".":{},"f:containerPort":{}}}}})");
  auto scaled = bench.merge(join({path(kDeployments, "web"), "/scale?fieldManager=hpa"}),
                            R"({"spec":{"replicas":3}})");
  EXPECT_EQ(scaled->status, 200) << scaled->body;
  auto side =
      apply(bench, path(kDeployments, "web"), "mesh",
            R"({"kind":"Deployment","apiVersion":"apps/v1","metadata":{"name":"web"},)"
            R"("spec":{"template":{"spec":{"containers":[{"name":"proxy","image":"p"}]}}}})");
  EXPECT_EQ(side->status, 200) << side->body;
  EXPECT_EQ(side->json()["spec"]["template"]["spec"]["containers"].size(), 2u);
  auto again = apply(bench, path(kDeployments, "web"), "ann", kWeb);
  EXPECT_EQ(again->status, 200);
  EXPECT_EQ(again->json()["spec"]["replicas"].integer(), 3);
  EXPECT_EQ(again->json()["metadata"]["resourceVersion"].string(),
            side->json()["metadata"]["resourceVersion"].string());
  auto without = apply(bench, path(kDeployments, "web"), "mesh",
                       R"({"kind":"Deployment","apiVersion":"apps/v1","metadata":{"name":"web"}})");
  EXPECT_EQ(without->json()["spec"]["template"]["spec"]["containers"].size(), 1u) << without->body;
  auto port = apply(bench, path(kDeployments, "web"), "mesh",
                    R"({"kind":"Deployment","apiVersion":"apps/v1","metadata":{"name":"web"},)"
                    R"("spec":{"template":{"spec":{"containers":[{"image":"p"}]}}}})");
  EXPECT_NE(port->message().find(": .spec.template.spec.containers: associative list with keys"),
            std::string_view::npos);
}

TEST(Apply, RefusesTwoItemsOfOneKey) {
  Bench bench;
  constexpr std::string_view kTwice = R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"a"},
      "spec":{"containers":[{"name":"c","image":"i","env":[{"name":"A"},{"name":"A"}]}]}})";
  auto made = apply(bench, path(kPods, "a"), "ann", kTwice);
  EXPECT_EQ(made->message(),
            "failed to create typed patch object (default/a; v1, Kind=Pod): "
            ".spec.containers[name=\"c\"].env: duplicate entries for key [name=\"A\"]");
}

// Each item was looked for in the whole list, its keys written anew every time.
TEST(Apply, OfManyItemsTakesNoTime) {
  std::string variables;
  for (int i = 0; i < 6000; ++i)
    variables += join({i == 0 ? "" : ",", R"({"name":"V)", std::to_string(i), R"(","value":"1"})"});
  const std::string pod = join({R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"a"},)"
                                R"("spec":{"containers":[{"name":"c","image":"i","env":[)",
                                variables, "]}]}}"});
  Bench bench;
  const std::clock_t begin = std::clock();
  EXPECT_EQ(apply(bench, path(kPods, "a"), "ann", pod)->status, 201);
  EXPECT_EQ(apply(bench, path(kPods, "a"), "ann", pod)->status, 200);
  EXPECT_LT(std::clock() - begin, 2 * CLOCKS_PER_SEC);
}

TEST(Apply, KeepsStatusApart) {
  Bench bench;
  apply(bench, path(kDeployments, "web"), "ann", kWeb);
  auto status = apply(bench, join({path(kDeployments, "web"), "/status"}), "loop",
                      R"({"kind":"Deployment","apiVersion":"apps/v1","metadata":{"name":"web"},)"
                      R"("spec":{"replicas":9},"status":{"observedGeneration":1}})");
  EXPECT_EQ(status->status, 200) << status->body;
  EXPECT_EQ(status->json()["spec"]["replicas"].integer(), 1);
  EXPECT_EQ(entry_of(*status, "loop")["subresource"].string(), "status");
  EXPECT_EQ(json::write(entry_of(*status, "loop")["fieldsV1"]),
            R"({"f:status":{"f:observedGeneration":{}}})");
}

TEST(Apply, OfAScaleOwnsTheReplicas) {
  Bench bench;
  apply(bench, path(kDeployments, "web"), "ann", kWeb);
  const auto scale = [&](std::string_view manager, std::string_view replicas) {
    return apply(bench, join({path(kDeployments, "web"), "/scale"}), manager,
                 join({"kind: Scale\napiVersion: autoscaling/v1\nmetadata: {name: web}\n"
                       "spec: {replicas: ",
                       replicas, "}\n"}));
  };
  auto scaled = scale("hpa", "3");
  EXPECT_EQ(scaled->status, 200) << scaled->body;
  EXPECT_EQ(scaled->json()["spec"]["replicas"].integer(), 3);
  auto now = bench.get(path(kDeployments, "web"));
  now->json();
  EXPECT_EQ(json::write(entry_of(*now, "hpa")["fieldsV1"]), R"({"f:spec":{"f:replicas":{}}})");
  EXPECT_EQ(entry_of(*now, "hpa")["subresource"].string(), "scale");
  EXPECT_EQ(scale("other", "4")->status, 409);
}

// Applying what the server answered changes nothing.
TEST(Apply, OfItsOwnOutputChangesNothing) {
  Bench bench;
  apply(bench, path(kDeployments, "web"), "ann", kWeb);
  json::Tree tree;
  auto now = bench.get(path(kDeployments, "web"));
  ASSERT_TRUE(tree.parse(now->body));
  for (std::string_view name : {"managedFields", "resourceVersion", "uid", "creationTimestamp"})
    tree.root()["metadata"].remove(name);
  const std::string whole = json::write(tree.root());
  auto first = apply(bench, path(kDeployments, "web"), "ann", whole);
  EXPECT_EQ(first->status, 200) << first->body;
  auto second = apply(bench, path(kDeployments, "web"), "ann", whole);
  EXPECT_EQ(second->body, first->body);
  EXPECT_TRUE(json::equal(first->json()["spec"], now->json()["spec"]));
}

TEST(Apply, NeedsTheRightToCreate) {
  Bench bench;
  bench.create("/apis/rbac.authorization.k8s.io/v1/clusterroles",
               R"({"metadata":{"name":"p"},"rules":[{"apiGroups":[""],"resources":["configmaps"],)"
               R"("verbs":["patch"]}]})");
  bench.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
               R"({"metadata":{"name":"p"},"roleRef":{"kind":"ClusterRole","name":"p"},)"
               R"("subjects":[{"kind":"User","name":"ann"}]})");
  auto refused = bench.call({.method = "PATCH",
                             .path = join({path(kMaps, "a"), "?fieldManager=ann"}),
                             .body = map_of("{}"),
                             .type = "application/apply-patch+yaml",
                             .user = "ann",
                             .groups = {}});
  EXPECT_EQ(refused->status, 403) << refused->body;
}

}  // namespace
}  // namespace coracle::apiserver
