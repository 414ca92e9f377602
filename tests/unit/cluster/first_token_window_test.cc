// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/tokens/first_token_window.h"

#include <gtest/gtest.h>

#include "client/cache.h"
#include "json/merge.h"
#include "port/sim/world.h"

namespace coracle::cluster {
namespace {

// It holds one token, and applies patches at once.
struct FirstTokenWindowTest : ::testing::Test, api::Client {
  const api::State& state() const override { return cache; }
  Handle subscribe(api::ChangeCallback) override { return {}; }
  Handle submit(api::Call call, api::AnswerCallback) override {
    json::Tree patch;
    json::merge_patch(secret.root(), *patch.parse(call.body));
    store();
    return {};
  }
  void store() { cache.put(*api::seal(api::kSecret, secret.root(), ++version)); }
  void start_with(const BootstrapToken& token) {
    ASSERT_TRUE(secret.parse(token_secret_body(token)));
    store();
  }
  std::string role_after_leading_for(Duration time) {
    const FirstTokenWindow window(*this, clock);
    world.run_for(time);
    return read_token_secret(secret.root()).role;
  }
  static BootstrapToken first_token() {
    Config config;
    config.token = "abcdef.0123456789abcdef";
    return first_tokens(config)->front();
  }

  port_sim::World world{1};
  port::Clock& clock = world.machine("gw1").clock();
  client::Cache cache;
  json::Tree secret;
  uint64_t version = 0;
};

TEST_F(FirstTokenWindowTest, TheFirstDayIsCountedInRunningTimeAcrossLeaders) {
  start_with(first_token());
  EXPECT_EQ(role_after_leading_for(minutes(12 * 60)), "server");
  world.run_for(minutes(300 * 24 * 60));  // The cluster is off.
  EXPECT_EQ(role_after_leading_for(minutes(11 * 60)), "server");
  EXPECT_EQ(role_after_leading_for(minutes(90)), "agent");
}

TEST_F(FirstTokenWindowTest, ThatOfAnEarlierReleaseAdmitsNoServer) {
  BootstrapToken token = first_token();
  token.server_minutes.reset();
  start_with(token);
  EXPECT_EQ(role_after_leading_for(seconds(1)), "agent");
}

TEST_F(FirstTokenWindowTest, OtherTokensKeepTheirRole) {
  BootstrapToken token = first_token();
  token.description.clear();
  start_with(token);
  EXPECT_EQ(role_after_leading_for(minutes(48 * 60)), "server");
}

}  // namespace
}  // namespace coracle::cluster
