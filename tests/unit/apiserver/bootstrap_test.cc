// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

class BootstrapTest : public testing::Test {
 protected:
  // `resource` has the object "a", which refuses all updates of core objects until it is deleted.
  void expect_restart_despite(const std::string& resource) {
    bench_.server.reset();
    bench_.options.server_address = "192.0.2.2:6443";
    bench_.server = std::make_unique<ApiServer>(bench_.machine.clock(), bench_.machine.random(),
                                                bench_.budget, *bench_.store, bench_.options);
    bench_.server->start();
    bench_.world.run_for(seconds(15));
    EXPECT_EQ(bench_.get("/readyz")->status, 200);
    EXPECT_EQ(endpoint(), "192.0.2.1");

    ASSERT_EQ(bench_.remove(root_ + resource + "/a")->status, 200);
    bench_.world.run_for(seconds(30));
    EXPECT_EQ(endpoint(), "192.0.2.2");
  }
  void create(const std::string& resource, const std::string& members) {
    const auto answer =
        bench_.create(root_ + resource, join({R"({"metadata":{"name":"a"},)", members, "}"}));
    EXPECT_EQ(answer->status, 201) << answer->message();
  }
  std::string endpoint() {
    const auto answer = bench_.get("/api/v1/namespaces/default/endpoints/kubernetes");
    return std::string(answer->json()["subsets"].at(0)["addresses"].at(0)["ip"].string());
  }

  const std::string root_ = "/apis/admissionregistration.k8s.io/v1/";
  const std::string rules_ =
      R"([{"apiGroups":[""],"apiVersions":["*"],"operations":["UPDATE"],"resources":["*"]}])";
  Bench bench_;
};

TEST_F(BootstrapTest, APolicyDoesNotKeepARestartedServerFromBeingReady) {
  create("validatingadmissionpolicies",
         join({R"("spec":{"matchConstraints":{"resourceRules":)", rules_,
               R"(},"validations":[{"expression":"false"}]})"}));
  create("validatingadmissionpolicybindings",
         R"("spec":{"policyName":"a","validationActions":["Deny"]})");
  expect_restart_despite("validatingadmissionpolicybindings");
}

TEST_F(BootstrapTest, AWebhookThatIsDownDoesNotKeepARestartedServerFromBeingReady) {
  create("validatingwebhookconfigurations",
         join({R"("webhooks":[{"name":"a.example.com","admissionReviewVersions":["v1"],
             "sideEffects":"None","clientConfig":{"service":{"namespace":"default","name":"a"}},
             "rules":)",
               rules_, "}]"}));
  expect_restart_despite("validatingwebhookconfigurations");
}

}  // namespace
}  // namespace coracle::apiserver
