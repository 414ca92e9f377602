// SPDX-License-Identifier: GPL-2.0-or-later
#include "budget/pool.h"

#include <list>

#include <gtest/gtest.h>

#include "budget/budget.h"
#include "port/sim/world.h"

namespace coracle::budget {
namespace {

constexpr size_t kKiB = 1024;
constexpr size_t kMiB = 1024 * kKiB;

struct Claim final : Waiter, Evictable {
  Claim(Pool& pool, const Owner& owner, Purpose purpose) : reservation(purpose, this) {
    reservation.open(pool, owner);
  }
  bool request(size_t amount) { return reservation.request(amount, *this, seconds(30)); }
  void on_granted(Reservation&) override { outcome = "granted"; }
  void on_refused(Reservation&, const Error& why) override { outcome = why.message; }
  void evict() override {
    outcome = "evicted";
    reservation.close();
  }
  Reservation reservation;
  std::string outcome;
};

class PoolTest : public testing::Test {
 protected:
  Claim& claim(const Owner& owner, Purpose purpose = Purpose::kTransfer) {
    return claims.emplace_back(budget.memory, owner, purpose);
  }
  size_t fill(Pool& pool, const Owner& owner, size_t each, Purpose purpose = Purpose::kFixed) {
    size_t count = 0;
    while (claims.emplace_back(pool, owner, purpose).reservation.try_resize(each))
      ++count;
    return count;
  }
  std::string metrics() const {
    metrics::Text text;
    budget.write_metrics(text);
    metrics::Family::write_all(metrics::Endpoint::kNode, text);
    return text.take();
  }

  port_sim::World world{1};
  Budget budget{world.machine().clock(), kMemoryBytesMin};
  std::list<Claim> claims;
  const Owner alice = user_owner("alice");
  const Owner bob = user_owner("bob");
  const Owner node = reserved_owner("system:node:gw1");
};

TEST(DefaultMemory, IsAnEighthWithinBounds) {
  EXPECT_EQ(default_memory_bytes(64 * kMiB), 16 * kMiB);
  EXPECT_EQ(default_memory_bytes(512 * kMiB), 64 * kMiB);
  EXPECT_EQ(default_memory_bytes(uint64_t{8} << 30), 256 * kMiB);
}

TEST(Owners, TheServiceAccountsOfANamespaceAreOne) {
  EXPECT_EQ(user_owner("system:serviceaccount:shop:a"), user_owner("system:serviceaccount:shop:b"));
  EXPECT_EQ(user_owner("system:serviceaccount:shop:a"), namespace_owner("shop"));
  EXPECT_NE(user_owner("system:serviceaccount:shop:a"), user_owner("system:serviceaccount:b:a"));
}

TEST_F(PoolTest, EachOwnerLeavesRoomForTheNextAndUsersNeverTakeTheReserve) {
  EXPECT_EQ(fill(budget.watches, alice, 1), 2048u);
  EXPECT_EQ(fill(budget.watches, bob, 1), 683u);
  for (int user = 0; user < 20; ++user)
    fill(budget.watches, user_owner(std::to_string(user)), 1);
  EXPECT_EQ(budget.watches.used(), 3072u);
  EXPECT_EQ(fill(budget.watches, node, 1), 512u);  // of three quarters of the reserve
}

TEST_F(PoolTest, NodesUseWhatUsersLeave) {
  for (int each = 0; each < 30; ++each)
    fill(budget.watches, reserved_owner(std::to_string(each)), 1);
  EXPECT_EQ(budget.watches.used(), 4096u);
}

TEST_F(PoolTest, LargeTransfersStopBeforeSmallOnes) {
  EXPECT_EQ(fill(budget.memory, alice, kMiB, Purpose::kTransfer), 4u);
  EXPECT_EQ(fill(budget.memory, alice, 64 * kKiB, Purpose::kTransfer), 62u);
}

TEST_F(PoolTest, ALargeBudgetDoesNotLetOneOwnerHoldMuchMore) {
  Budget large(world.machine().clock());
  EXPECT_EQ(fill(large.memory, alice, kMiB, Purpose::kTransfer), 16u);
  claims.clear();
}

TEST_F(PoolTest, ANewOwnerGetsAConnectionHoweverManyHaveFilledTheirShares) {
  for (int user = 0; user < 8; ++user)
    fill(budget.memory, user_owner(std::to_string(user)), 16 * kKiB, Purpose::kTransfer);
  EXPECT_TRUE(claim(bob, Purpose::kFixed).reservation.try_resize(48 * kKiB));
}

TEST_F(PoolTest, OneReservationOfAnySizeGetsItsTurnAtATime) {
  Claim& first = claim(alice, Purpose::kWork);
  Claim& second = claim(bob, Purpose::kWork);
  Claim& third = claim(node, Purpose::kWork);
  EXPECT_TRUE(first.request(40 * kMiB));
  EXPECT_FALSE(second.request(40 * kMiB));
  EXPECT_FALSE(third.request(40 * kMiB));
  world.run_for(seconds(1));
  EXPECT_TRUE(claim(bob, Purpose::kWork).request(kMiB)) << "The pool is not held up.";
  first.reservation.force(kMiB);
  world.run_for(milliseconds(1));
  EXPECT_EQ(third.outcome, "granted") << "The reserve goes first.";
  EXPECT_EQ(second.outcome, "");
  third.reservation.close();
  world.run_for(milliseconds(1));
  EXPECT_EQ(second.outcome, "granted");
}

TEST_F(PoolTest, WorkWaitsWhileItsOwnerReadsNoAnswers) {
  Claim& answers = claim(alice, Purpose::kFixed);
  answers.reservation.force(8 * kMiB);
  Claim& work = claim(alice, Purpose::kWork);
  EXPECT_FALSE(work.request(kMiB));
  answers.reservation.force(6 * kMiB);
  world.run_for(milliseconds(1));
  EXPECT_EQ(work.outcome, "granted");
}

TEST_F(PoolTest, WhatIsReleasedGoesToThoseThatWaited) {
  fill(budget.reads, alice, 1);
  Claim& waiting = claims.back();
  EXPECT_FALSE(waiting.request(1));
  world.run_for(seconds(1));
  claims.pop_front();
  EXPECT_FALSE(claims.emplace_back(budget.reads, alice, Purpose::kFixed).request(1));
  world.run_for(milliseconds(1));
  EXPECT_EQ(waiting.outcome, "granted");
}

TEST_F(PoolTest, ARefusalNamesTheLimitAndIsCounted) {
  Claim& stream = claim(user_owner("carol"), Purpose::kFixed);
  EXPECT_FALSE(stream.request(8 * kMiB));
  ASSERT_TRUE(claim(bob).request(1000));
  world.run_for(seconds(31));
  EXPECT_EQ(
      stream.outcome,
      "\"carol\" has reached the limit of its share of memory (memory-budget is 16Mi); please "
      "try again later");
  for (const std::string_view line :
       {R"(coracle_budget_refusals_total{owner="carol",resource="memory",tier="user"} 1)",
        R"(coracle_budget_used{owner="bob",resource="memory",tier="user"} 1000)",
        R"(coracle_budget_limit{resource="memory",tier="reserved"} 4194304)"})
    EXPECT_NE(metrics().find(line), std::string::npos) << line;
  const uint64_t turns = world.turns();
  world.run_for(seconds(60));
  EXPECT_EQ(world.turns(), turns) << "Nothing is awake while nobody waits.";
}

TEST_F(PoolTest, TheLargestOwnerLosesItsLargestHolding) {
  Claim& small = claim(alice, Purpose::kFixed);
  Claim& large = claim(alice, Purpose::kFixed);
  Claim& other = claim(bob, Purpose::kFixed);
  small.reservation.force(3 * kMiB);
  large.reservation.force(4 * kMiB);
  other.reservation.force(5 * kMiB);
  world.run_for(milliseconds(1));
  EXPECT_EQ(large.outcome, "evicted");
  EXPECT_EQ(small.outcome + other.outcome, "");
}

TEST_F(PoolTest, AnAddressDisplacesOnlyItsOwnOldestConnections) {
  Claim& other = claim(address_owner("192.0.2.2"), Purpose::kFixed);
  ASSERT_TRUE(other.reservation.try_resize(48 * kKiB));
  Claim& oldest = claim(address_owner("192.0.2.1"), Purpose::kFixed);
  ASSERT_TRUE(oldest.reservation.try_resize(48 * kKiB));
  fill(budget.memory, address_owner("192.0.2.1"), 48 * kKiB);
  EXPECT_LE(budget.memory.used(), 4 * kMiB);
  world.run_for(milliseconds(1));
  EXPECT_LT(budget.memory.used(), 5 * kMiB / 2);
  EXPECT_EQ(oldest.outcome, "evicted");
  EXPECT_EQ(other.outcome, "");
}

TEST_F(PoolTest, ASlowPeerKeepsItsOverdraftOnlyWhileNoOtherOwnerWaits) {
  Claim& slow = claim(alice);
  ASSERT_TRUE(slow.request(8 * kMiB));
  world.run_for(minutes(5));
  EXPECT_EQ(slow.outcome, "");
  Claim& waiting = claim(bob);
  EXPECT_FALSE(waiting.request(8 * kMiB));
  world.run_for(seconds(1));
  EXPECT_EQ(slow.outcome, "evicted");
  EXPECT_EQ(waiting.outcome, "granted");
}

TEST_F(PoolTest, ManyNodesLeaveRoomForAnAdministrator) {
  for (int i = 0; i < 500; ++i) {
    const Owner each = reserved_owner("system:node:n" + std::to_string(i));
    fill(budget.memory, each, 16 * kKiB);
    fill(budget.writes, each, 1);
  }
  EXPECT_GE(fill(budget.memory, reserved_owner("admin"), 96 * kKiB), 4u);
  EXPECT_GE(fill(budget.writes, reserved_owner("admin"), 1), 4u);
}

TEST_F(PoolTest, LimitsFollowTheMemoryAndTheAgents) {
  Budget large(world.machine().clock(), 64 * kMiB);
  EXPECT_EQ(large.connections.capacity(), 2048u);
  EXPECT_EQ(large.watches.capacity(), 16'384u);
  large.set_agents(100);
  EXPECT_EQ(large.memory.capacity(), 64 * kMiB);  // The option was set.

  budget.agent_bytes_max = default_agent_bytes(128 * kMiB);
  EXPECT_GT(budget.agents_max(), 550u);
  budget.set_agents(budget.agents_max());
  EXPECT_EQ(budget.memory.capacity(), 72 * kMiB);
  EXPECT_GT(budget.connections.limits().reserve, budget.agents_max());
  budget.set_agents(0);
  EXPECT_EQ(budget.memory.capacity(), 16 * kMiB);
}

}  // namespace
}  // namespace coracle::budget
