// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle member`, `coracle leader` and `coracle health` against three real stores.
#include <gtest/gtest.h>

#include "base/log.h"
#include "base/search.h"
#include "control/health.h"
#include "control/member_desk.h"
#include "tests/sim/store_group.h"
#include "tests/unit/control/control_client.h"

namespace coracle::control {
namespace {

struct MemberCommandsTest : ::testing::Test, ControlSite, MemberLinks {
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
    ASSERT_TRUE(group.grow(3, 0) && group.settle_all());
    ASSERT_TRUE(server.listen(world.machine().network(), kSocketPath));
    commands = std::make_unique<MemberDesk>(group.store(1).membership(), *this,
                                            world.machine().clock(), server);
  }
  void on_command(uint64_t token, const std::vector<std::string>& words) override {
    EXPECT_TRUE(commands->take(token, words));
  }
  void probe() override {}
  bool is_probing() const override { return false; }
  bool is_connected(raft::NodeId) const override { return true; }

  std::string ask(const std::string& words) {
    const ControlClient client(world, "{\"words\":[" + words + "]}\n");
    world.run_until([&] { return client.is_closed; }, seconds(30));
    return client.received;
  }
  void lose(raft::NodeId member) {
    group.net().cut_off(member);
    world.run_for(seconds(5));
  }

  port_sim::World world{1};
  sim::StoreGroup group{world, 1};
  ControlServer server{*this};
  std::unique_ptr<MemberDesk> commands;
};

TEST_F(MemberCommandsTest, LeadershipGoesToAVoterThatAnswers) {
  lose(2);
  EXPECT_PRED2(contains, ask(R"("member","list")"), "silent");
  EXPECT_PRED2(contains, ask(R"("leader","transfer")"), "done");
  EXPECT_EQ(group.leader()->id, 3u);
}

TEST_F(MemberCommandsTest, TheLeaderRemovesItself) {
  EXPECT_PRED2(contains, ask(R"("member","remove","m1")"), "done");
  EXPECT_EQ(group.store(2).membership().members().size(), 2u);
  const std::string refusal = ask(R"("member","remove","m3")");
  EXPECT_PRED2(contains, refusal, "was removed");
  EXPECT_FALSE(contains(refusal, "quorum")) << refusal;
}

TEST_F(MemberCommandsTest, MistakesChangeNoMember) {
  lose(2);
  EXPECT_PRED2(contains, ask(R"("member","remove","m3")"), "there would be no quorum");
  EXPECT_PRED2(contains, ask(R"("member","remove","m9")"), "not found");
  EXPECT_PRED2(contains, ask(R"("member","remove")"), "unknown command");
  EXPECT_EQ(group.store(1).membership().members().size(), 3u);
}

TEST_F(MemberCommandsTest, HealthAndStatusFollowTheQuorum) {
  lose(2);
  EXPECT_TRUE(check_member_health(group.store(1)));
  EXPECT_PRED2(contains, ask(R"("standing")"), "quorum: yes (needs 2 of 3 servers)");
  lose(3);
  EXPECT_EQ(check_member_health(group.store(1)).error().message, "this server has no quorum");
  EXPECT_PRED2(contains, ask(R"("standing")"), "quorum: no");
  EXPECT_PRED2(contains, ask(R"("member","remove","m3")"), "`coracle status`");
}

}  // namespace
}  // namespace coracle::control
