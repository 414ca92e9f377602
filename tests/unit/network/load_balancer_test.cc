// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/search.h"
#include "network/controller/rows.h"
#include "tests/unit/controllers/census_of.h"
#include "tests/unit/controllers/manifest.h"
#include "tests/unit/controllers/watched.h"

namespace coracle::controllers {
namespace {

class BalancerPort : public ::testing::Test, Ages {
 protected:
  BalancerPort() {
    put(R"(node n1 ready=True status={"addresses":[{"type":"InternalIP","address":"192.0.2.1"}]})");
  }
  void put(const std::string& line) { ASSERT_TRUE(testing::put_line(cluster_, line)) << line; }
  void put_many(std::string_view fields) {
    for (int i = 0; i < 20; ++i)
      put(join({"service d/m", std::to_string(i), " type=LoadBalancer ", fields}));
  }
  // Carries out the Service's plan, and returns the names that it has read.
  std::string reconcile(const char* name) {
    const Census census = testing::census_of(cluster_);
    const testing::Watched state(cluster_);
    const Now now{state, cluster_.now, *this, census, {}};
    const Result<api::Plan> plan = kLoadBalancerController.plan(now, {&api::kService, "d", name});
    for (const api::Call& call : plan->calls)
      EXPECT_TRUE(cluster_.apply(call));
    std::string services;
    for (const std::string_view each : split(state.read, ' ')) {
      if (cluster_.get(api::kService, "d", each)) services += join({each, " "});
    }
    return services;
  }
  bool is_served(const char* name) const {
    return contains(cluster_.get(api::kService, "d", name)->text(), "192.0.2.1");
  }

 private:
  Duration since_change(const api::Object&) const override { return {}; }
  testing::Cluster cluster_{Wall{1'700'000'000'000'000'000}};
};

TEST_F(BalancerPort, TheFirstServiceReadsNoneOfThoseThatWait) {
  put_many("ports=:80");
  EXPECT_EQ(reconcile("m0"), "m0 ");
  EXPECT_TRUE(is_served("m0"));
  EXPECT_EQ(reconcile("m0"), "m0 ");
}

TEST_F(BalancerPort, AServiceThatWaitsReadsOnlyTheOneThatIsServed) {
  put("service d/z type=LoadBalancer ports=:80");
  reconcile("z");
  put_many("ports=:80");
  EXPECT_EQ(reconcile("m0"), "m0 z ");
  EXPECT_FALSE(is_served("m0"));
}

TEST_F(BalancerPort, ServicesOfAnotherProtocolOrClassAreNotRead) {
  put("service d/z type=LoadBalancer ports=:80");
  put_many(R"(spec={"ports":[{"port":80,"protocol":"UDP"}]})");
  put(R"(service d/a type=LoadBalancer ports=:80 spec={"loadBalancerClass":"example.com/other"})");
  EXPECT_EQ(reconcile("z"), "z ");
  EXPECT_TRUE(is_served("z"));
}

}  // namespace
}  // namespace coracle::controllers
