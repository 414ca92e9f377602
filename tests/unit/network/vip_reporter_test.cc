// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/vip/vip_reporter.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"
#include "tests/unit/network/fake_client.h"

namespace coracle::proxy {
namespace {

struct PatchRecorder final : api::Client {
  const api::State& state() const override { return cluster.state(); }
  Handle subscribe(api::ChangeCallback on_change) override {
    return cluster.subscribe(std::move(on_change));
  }
  Handle submit(api::Call call, api::AnswerCallback done) override {
    patches.push_back(call.body);
    answer = std::move(done);
    return answer.handle();
  }

  FakeClient cluster;
  std::vector<std::string> patches;
  api::AnswerCallback answer;
};

TEST(VipReporter, WritesTheLatestStateAtMostEveryTenSeconds) {
  port_sim::World world{1};
  PatchRecorder client;
  client.cluster.put(api::kNode, R"({"metadata":{"name":"gw1"}})");
  VipReporter reporter(client, world.machine().clock(), "gw1", "held");
  const Ip address = *parse_ip("192.0.2.9");
  reporter.set_holding(address, true);
  world.run_for(milliseconds(1));
  ASSERT_EQ(client.patches.size(), 1u);
  EXPECT_EQ(client.patches[0], R"({"metadata":{"annotations":{"held":"192.0.2.9"}}})");
  client.cluster.put(api::kNode,
                     R"({"metadata":{"name":"gw1","annotations":{"held":"192.0.2.9"}}})");
  client.answer.complete(api::ObjectRef());

  for (int second = 0; second < 9; ++second) {
    reporter.set_holding(address, second % 2 == 1);
    world.run_for(seconds(1));
  }
  EXPECT_EQ(client.patches.size(), 1u);
  world.run_for(seconds(1));
  ASSERT_EQ(client.patches.size(), 2u);
  EXPECT_EQ(client.patches[1], R"({"metadata":{"annotations":{"held":null}}})");
}

}  // namespace
}  // namespace coracle::proxy
