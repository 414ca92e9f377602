// SPDX-License-Identifier: GPL-2.0-or-later
// Admission webhooks, with a server on the other end that answers as the test says.
#include <gtest/gtest.h>

#include "tests/unit/apiserver/other.h"

namespace coracle::apiserver {
namespace {

std::string patch_answer(std::string_view operations) {
  return join({R"("allowed":true,"patchType":"JSONPatch","patch":")", base64(operations), "\""});
}

TEST(Webhooks, ChangeWhatIsWrittenInOrderOfTheirNames) {
  Bench bench;
  Other other(bench);
  other.answers = {
      {"/a", patch_answer(R"([{"op":"add","path":"/data/v","value":"a"}])")},
      {"/b", patch_answer(R"([{"op":"replace","path":"/data/v","value":"b"},)"
                          R"({"op":"replace","path":"/metadata/name","value":"renamed"}])")}};
  EXPECT_EQ(other.configure("mutatingwebhookconfigurations", "b", "/b"), 201);
  EXPECT_EQ(other.configure("mutatingwebhookconfigurations", "a", "/a"), 201);
  auto made = bench.create(kMaps, config_map("one"));
  ASSERT_EQ(made->status, 201) << made->body;
  EXPECT_EQ(made->json()["data"]["v"].string(), "b");
  EXPECT_EQ(made->json()["metadata"]["name"].string(), "renamed");
  EXPECT_EQ(other.asked, (std::vector<std::string>{"/a", "/b"}));
  other.answers = {{"/b", patch_answer(R"([{"op":"add","path":"/metadata/name","value":"b"}])")}};
  auto updated = bench.merge(join({kMaps, "/renamed"}), R"({"data":{"w":"1"}})");
  EXPECT_EQ(updated->status, 422) << updated->body;  // the URL names it
  EXPECT_NE(other.last.find(R"("kind":"UpdateOptions")"), std::string::npos);
}

TEST(Webhooks, AreAskedAgainIfOthersChangedTheObject) {
  Bench bench;
  Other other(bench);
  other.answers = {{"/b", patch_answer(R"([{"op":"add","path":"/data/w","value":"b"}])")}};
  other.configure("mutatingwebhookconfigurations", "a", "/a",
                  R"(,"reinvocationPolicy":"IfNeeded")");
  other.configure("mutatingwebhookconfigurations", "b", "/b");
  EXPECT_EQ(bench.create(kMaps, config_map("one"))->status, 201);
  EXPECT_EQ(other.asked, (std::vector<std::string>{"/a", "/b", "/a"}));
}

// In the second round, too, a change is news for those after it; there is no third one.
TEST(Webhooks, HearOfWhatTheSecondRoundChanged) {
  Bench bench;
  Other other(bench);
  const auto grow = [](std::string_view name) {
    return patch_answer(
        join({R"([{"op":"add","path":"/metadata/finalizers/-","value":"x/)", name, "\"}]"}));
  };
  other.answers = {{"/a", grow("a")}, {"/b", grow("b")}};
  for (const char* name : {"a", "b"})
    other.configure("mutatingwebhookconfigurations", name, join({"/", name}),
                    R"(,"reinvocationPolicy":"IfNeeded")");
  auto made = bench.create(kMaps, R"({"metadata":{"name":"one","finalizers":["x/0"]}})");
  EXPECT_EQ(made->status, 201) << made->body;
  EXPECT_EQ(other.asked, (std::vector<std::string>{"/a", "/b", "/a", "/b"}));
}

TEST(Webhooks, ThatMutateSeeANewObjectWithoutItsIdentity) {
  Bench bench;
  Other other(bench);
  other.configure("mutatingwebhookconfigurations", "a", "/a");
  const auto seen = [&] {
    EXPECT_EQ(bench.create(kMaps, R"({"metadata":{"generateName":"m-"}})")->status, 201);
    json::Tree tree;
    const json::Node metadata = (*tree.parse(other.last))["request"]["object"]["metadata"];
    return std::ranges::count_if(std::array{"name", "uid", "creationTimestamp"},
                                 [&](std::string_view name) { return !!metadata[name]; });
  };
  EXPECT_EQ(seen(), 0);
  other.configure("validatingwebhookconfigurations", "b", "/b");
  EXPECT_EQ(seen(), 3);
}

TEST(Webhooks, HaveTheirStatusPassedOn) {
  Bench bench;
  Other other(bench);
  other.configure("validatingwebhookconfigurations", "no", "/no");
  constexpr std::string_view kDetails =
      R"({"causes":[{"message":"too high","field":"spec.rate"}]})";
  for (const int code : {412, 422, 429}) {
    other.answers = {{"/no", join({R"("allowed":false,"status":{"reason":"Own","code":)",
                                   std::to_string(code), R"(,"details":)", kDetails, "}"})}};
    auto refused = bench.create(kMaps, config_map("one"));
    EXPECT_EQ(refused->status, code);
    EXPECT_EQ(refused->reason(), "Own");
    EXPECT_EQ(json::write(refused->json()["details"]), kDetails);
    EXPECT_EQ(refused->header("retry-after"), "");
  }
}

TEST(Webhooks, RefuseAndWarn) {
  Bench bench;
  Other other(bench);
  other.answers = {
      {"/no",
       R"("allowed":false,"warnings":["careful"],"status":{"code":403,"message":"not today"})"}};
  other.configure("validatingwebhookconfigurations", "no", "/no");
  auto refused = bench.create(kMaps, config_map("one"));
  EXPECT_EQ(refused->status, 403);
  EXPECT_EQ(refused->message(),
            "admission webhook \"no.example.com\" denied the request: not today");
  EXPECT_EQ(refused->header("warning"), "299 - \"careful\"");
  EXPECT_EQ(bench.get(join({kMaps, "/one"}))->status, 404);
  other.answers.clear();
  EXPECT_EQ(bench.create(kMaps, config_map("one"))->status, 201);
  other.answers = {{"/no", R"("allowed":false)"}};
  EXPECT_EQ(bench.remove(join({kMaps, "/one"}))->message(),
            "admission webhook \"no.example.com\" denied the request without explanation");
  EXPECT_EQ(bench.remove(kMaps)->status, 400);
  EXPECT_EQ(bench.get(join({kMaps, "/one"}))->status, 200);
}

TEST(Webhooks, ThatDoNotAnswerFailOrAreIgnored) {
  Bench bench;
  Other other(bench);
  other.silent = true;
  other.configure("validatingwebhookconfigurations", "mute", "/", R"(,"timeoutSeconds":2)");
  auto failed = bench.create(kMaps, config_map("one"));
  EXPECT_EQ(failed->status, 500);
  EXPECT_EQ(
      failed->message(),
      join({"Internal error occurred: failed calling webhook \"mute.example.com\": failed to call "
            "webhook: Post \"",
            other.url("/?timeout=2s"), "\": context deadline exceeded"}));
  bench.merge("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/mute",
              R"({"webhooks":null})");
  other.configure("validatingwebhookconfigurations", "shy", "/",
                  R"(,"timeoutSeconds":1,"failurePolicy":"Ignore")");
  EXPECT_EQ(bench.create(kMaps, config_map("one"))->status, 201);
}

// A client that leaves while a webhook thinks takes its request along.
TEST(Webhooks, AreForgottenWithTheirClient) {
  Bench bench;
  Other other(bench);
  other.silent = true;
  other.configure("validatingwebhookconfigurations", "mute", "/");
  auto answer = bench.begin({.method = "POST", .path = kMaps, .body = config_map("one")});
  bench.world.run_until([&] { return !other.asked.empty(); }, seconds(5));
  EXPECT_FALSE(answer->finished);
  bench.server->on_gone(*answer);
  bench.world.run_for(seconds(15));
  EXPECT_EQ(bench.get(join({kMaps, "/one"}))->status, 404);
  EXPECT_EQ(bench.server->figures().writes, 0u);
}

TEST(Webhooks, CallsOfOneUserDelayNoOtherUser) {
  Bench bench;
  bench.create("/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings",
               R"({"metadata":{"name":"a"},"subjects":[{"kind":"Group","name":"team"}],)"
               R"("roleRef":{"kind":"ClusterRole","name":"cluster-admin"}})");
  Other other(bench);
  other.configure("validatingwebhookconfigurations", "a", "/", R"(,"timeoutSeconds":20)");
  std::vector<std::unique_ptr<Answer>> answers;
  const auto begin = [&](std::string_view user, std::string group) -> Answer& {
    const std::string body = config_map(join({"m", std::to_string(answers.size())}));
    return *answers.emplace_back(bench.begin(
        {.method = "POST", .path = kMaps, .body = body, .user = user, .groups = {group}}));
  };
  other.silent = true;
  for (int i = 0; i < 40; ++i)
    begin("alice", "team");
  bench.world.run_for(seconds(3));
  EXPECT_EQ(other.asked.size(), 24u);
  other.silent = false;
  const Answer& of_bob = begin("bob", "team");
  const Answer& of_admin = begin("admin", "system:masters");
  bench.world.run_for(seconds(3));
  EXPECT_EQ(of_bob.status, 201);
  EXPECT_EQ(of_admin.status, 201);
  bench.world.run_for(seconds(20));
  EXPECT_EQ(answers[0]->status, 500);
  EXPECT_EQ(answers[39]->status, 201) << "It has waited for its turn.";
}

TEST(Webhooks, AreAskedOnlyIfTheirConditionsHold) {
  Bench bench;
  Other other(bench);
  EXPECT_EQ(
      other.configure("validatingwebhookconfigurations", "some", "/",
                      R"(,"matchConditions":[{"name":"wanted","expression":)"
                      R"("request.operation == 'CREATE' && object.metadata.name != 'one'"}])"),
      201);
  EXPECT_EQ(bench.create(kMaps, config_map("one"))->status, 201);
  EXPECT_TRUE(other.asked.empty());
  EXPECT_EQ(bench.create(kMaps, config_map("two"))->status, 201);
  EXPECT_EQ(other.asked.size(), 1u);
}

TEST(Webhooks, SeeTheVersionTheirRulesName) {
  Bench bench;
  Other other(bench);
  const std::string body = join(
      {R"({"metadata":{"name":"v1"},"webhooks":[{"name":"v1.example.com","clientConfig":{"url":")",
       other.url("/"), R"(","caBundle":")", other.authority(),
       R"("},"rules":[{"operations":["CREATE"],"apiGroups":["autoscaling"],"apiVersions":["v1"],)"
       R"("resources":["horizontalpodautoscalers"]}],"sideEffects":"None","admissionReviewVersions":["v1"]}]})"});
  EXPECT_EQ(
      bench.create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", body)
          ->status,
      201);
  bench.settle();
  auto made = bench.create(
      "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers",
      R"({"metadata":{"name":"h"},"spec":{"maxReplicas":3,"scaleTargetRef":{"kind":"Deployment","name":"d","apiVersion":"apps/v1"}}})");
  ASSERT_EQ(made->status, 201) << made->body;
  json::Tree tree;
  const json::Node request = (*tree.parse(other.last))["request"];
  EXPECT_EQ(request["kind"]["version"].string(), "v1");
  EXPECT_EQ(request["requestKind"]["version"].string(), "v2");
  EXPECT_EQ(request["object"]["apiVersion"].string(), "autoscaling/v1");
}

}  // namespace
}  // namespace coracle::apiserver
