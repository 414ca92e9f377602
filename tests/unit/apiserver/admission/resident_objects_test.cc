// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/resident_objects.h"

#include <gtest/gtest.h>

#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

class ResidentObjectsTest : public testing::Test {
 protected:
  static std::string path(std::string_view ns, std::string_view plural = "networkpolicies") {
    return join({plural == "roles" ? "/apis/rbac.authorization.k8s.io" : "/apis/networking.k8s.io",
                 "/v1/namespaces/", ns, "/", plural});
  }
  std::unique_ptr<Answer> create(const std::string& collection, int number, size_t bytes) {
    return bench_.create(collection,
                         join({R"({"metadata":{"name":"o)", std::to_string(number),
                               R"(","annotations":{"a":")", std::string(bytes, 'a'), "\"}}}"}));
  }
  int fill(const std::string& collection) {  // with objects of 250 KB
    int count = 0;
    while (count < 40 && create(collection, count, 250'000)->status == 201)
      ++count;
    return count;
  }

  Bench bench_;
};

TEST_F(ResidentObjectsTest, ANamespaceHasAShareAndOthersKeepAMinimum) {
  EXPECT_EQ(fill(path("default")), 8);
  EXPECT_TRUE(create(path("default"), 99, 250'000)->message().ends_with("2 MiB for a namespace"));
  EXPECT_EQ(fill(path("kube-system")), 8);
  EXPECT_TRUE(
      create(path("kube-public"), 0, 250'000)->message().ends_with("4 MiB for the cluster"));
  EXPECT_EQ(create(path("kube-public"), 0, 170'000)->status, 201);
  EXPECT_EQ(create(path("kube-node-lease"), 0, 50'000)->status, 201);
  EXPECT_EQ(bench_.merge(path("default") + "/o0", R"({"metadata":{"annotations":null}})")->status,
            200);
  EXPECT_EQ(bench_.remove(path("default") + "/o1")->status, 200);
  EXPECT_EQ(create(path("default"), 99, 250'000)->status, 201);
}

TEST_F(ResidentObjectsTest, WebhookConfigurationsShareOneTotal) {
  bench_.budget.request_bytes_max = budget::request_bytes_max(0);
  const std::string group = "/apis/admissionregistration.k8s.io/v1/";
  EXPECT_EQ(fill(group + "validatingwebhookconfigurations"), 8);
  EXPECT_TRUE(create(group + "mutatingwebhookconfigurations", 0, 250'000)
                  ->message()
                  .ends_with("2 MiB for the cluster, and a value counts as at least 32 bytes"));
}

TEST_F(ResidentObjectsTest, PolicyBindingsHaveATotal) {
  bench_.budget.request_bytes_max = budget::request_bytes_max(0);
  for (int i = 0; i < 9; ++i) {
    const auto answer = bench_.create(
        "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings",
        join({R"({"metadata":{"generateName":"b","annotations":{"a":")", std::string(250'000, 'a'),
              R"("}},"spec":{"policyName":"p","validationActions":["Deny"]}})"}));
    EXPECT_EQ(answer->status, i < 8 ? 201 : 403) << i;
  }
}

// A list of one-letter values, or one string of the same length.
std::string short_values(int count, bool as_one_string = false) {
  std::string text = R"(["a)";
  for (int i = 1; i < count; ++i)
    text += as_one_string ? ",[{," : R"(","a)";
  return text + R"("])";
}

TEST_F(ResidentObjectsTest, ShortValuesOfBindingsCountAsParsed) {
  bench_.budget.request_bytes_max = budget::request_bytes_max(0);
  const std::string bindings =
      "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicybindings";
  const auto create_binding = [&](std::string_view name, const std::string& groups) {
    return bench_.create(
        bindings, join({R"({"metadata":{"name":")", name,
                        R"("},"spec":{"policyName":"p","matchResources":{"resourceRules":[{)",
                        R"("operations":["*"],"apiVersions":["*"],"resources":["*"],"apiGroups":)",
                        groups, "}]}}}"}));
  };
  EXPECT_EQ(create_binding("a", short_values(40'000))->status, 201);
  const auto refused = create_binding("b", short_values(40'000));
  EXPECT_EQ(refused->status, 403);
  EXPECT_TRUE(refused->message().ends_with("a value counts as at least 32 bytes"))
      << refused->message();
  EXPECT_EQ(create_binding("c", short_values(40'000, true))->status, 201);
  EXPECT_EQ(bench_.merge(bindings + "/a", R"({"metadata":{"labels":{"a":"b"}}})")->status, 200);
  EXPECT_EQ(bench_.remove(bindings + "/a")->status, 200);
  EXPECT_EQ(create_binding("b", short_values(40'000))->status, 201);
}

TEST_F(ResidentObjectsTest, ShortValuesOfWebhooksCountAsParsed) {
  bench_.budget.request_bytes_max = budget::request_bytes_max(0);
  const auto create_webhook = [&](int values, bool as_one_string = false) {
    return bench_.create(
        "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
        join({R"({"metadata":{"generateName":"w"},"webhooks":[{"name":"a.example.com",)",
              R"("admissionReviewVersions":["v1"],"sideEffects":"None",)",
              R"("clientConfig":{"url":"https://127.0.0.1"},"rules":[{"operations":["*"],)",
              R"("apiVersions":["*"],"resources":["*"],"apiGroups":)",
              short_values(values, as_one_string), "}]}]}"}));
  };
  EXPECT_EQ(create_webhook(66'000)->status, 403);
  EXPECT_EQ(create_webhook(65'000)->status, 201);
  const auto sparse = create_webhook(10'000, true);
  EXPECT_TRUE(sparse->message().ends_with("a value counts as at least 32 bytes"))
      << sparse->message();
}

TEST_F(ResidentObjectsTest, AnObjectThatIsBeingDeletedGrowsOnlyIntoAReserve) {
  const std::string policies = path("default");
  for (const char* name : {"a", "b", "c"}) {
    bench_.create(policies,
                  join({R"({"metadata":{"name":")", name, R"(","finalizers":["x/y"]}})"}));
    bench_.remove(join({policies, "/", name}));
  }
  ASSERT_EQ(fill(policies), 8);
  const std::string patch =
      join({R"({"metadata":{"annotations":{"a":")", std::string(250'000, 'a'), "\"}}}"});
  EXPECT_EQ(bench_.merge(policies + "/a", patch)->status, 200);
  EXPECT_EQ(bench_.merge(policies + "/b", patch)->status, 200);
  EXPECT_EQ(bench_.merge(policies + "/c", patch)->status, 403);
  EXPECT_EQ(bench_.merge(policies + "/c", R"({"metadata":{"finalizers":null}})")->status, 200);
}

TEST_F(ResidentObjectsTest, AControllerChangesALittleEvenBeyondTheReserve) {
  struct Outcome final {
    void on_answer(const Result<api::ObjectRef>& answer) { is_accepted = bool{answer}; }
    bool is_accepted = false;
    Callback<Result<api::ObjectRef>> callback() { return {this, &Outcome::on_answer}; }
    Handle handle;
  } outcome;
  bench_.budget.request_bytes_max = budget::request_bytes_max(128 << 20);
  ASSERT_EQ(fill(path("default", "roles")), 25);
  LocalClient controller(*bench_.server, {"system:kube-controller-manager", {"system:masters"}});
  const auto adds = [&](size_t bytes) {
    api::Call call;
    call.verb = api::CallVerb::kMergePatch;
    call.key = {&api::kRole, "default", "o0"};
    call.body =
        join({R"({"metadata":{"annotations":{"a":")", std::string(250'000 + bytes, 'a'), "\"}}}"});
    outcome.handle += controller.submit(std::move(call), outcome.callback());
    bench_.settle();
    return outcome.is_accepted;
  };
  ASSERT_TRUE(adds(1));  // It becomes a manager of the field.
  bench_.budget.request_bytes_max = budget::request_bytes_max(64 << 20);
  EXPECT_FALSE(adds(1000));
  EXPECT_TRUE(adds(3));
}

TEST_F(ResidentObjectsTest, AServerWithMoreMemoryTakesMoreRoles) {
  bench_.budget.request_bytes_max = budget::request_bytes_max(64 << 20);
  EXPECT_EQ(fill(path("default", "roles")), 12);
  bench_.budget.request_bytes_max = budget::request_bytes_max(96 << 20);
  EXPECT_EQ(create(path("default", "roles"), 99, 250'000)->status, 201);
}

TEST_F(ResidentObjectsTest, AnObjectHasALimitedNumberOfOwners) {
  std::string owners;
  for (int at = 0; at < 257; ++at)
    owners += join({at == 0 ? "" : ",", R"({"apiVersion":"a/v1","kind":"A","name":"a","uid":")",
                    std::to_string(at), "\"}"});
  const auto refused =
      bench_.create(kMaps, join({R"({"metadata":{"name":"m","ownerReferences":[)", owners, "]}}"}));
  EXPECT_NE(refused->message().find("ownerReferences: Too many: 257"), std::string_view::npos);
}

}  // namespace
}  // namespace coracle::apiserver
