// SPDX-License-Identifier: GPL-2.0-or-later
// The rules of src/budget/README.md, each at its boundary.
#include <list>

#include <gtest/gtest.h>

#include "budget/budget.h"
#include "budget/rate_limit.h"
#include "port/sim/world.h"

namespace coracle::budget {
namespace {

// The memory has 3 MiB for addresses, 9 MiB for users, and a reserve of 4 MiB.
class ReservationTest : public testing::Test {
 protected:
  struct Holder final : Waiter, Evictable {
    Holder(Purpose purpose, bool is_evictable) : held(purpose, is_evictable ? this : nullptr) {}
    bool request(size_t amount, std::optional<Duration> patience = {}) {
      return held.request(amount, *this, patience);
    }
    void on_granted(Reservation&) override { calls += "granted"; }
    void on_refused(Reservation&, const Error&) override { calls += "refused"; }
    void evict() override {
      calls += "evicted";
      if (releases) held.close();
    }
    Reservation held;
    std::string calls;
    bool releases = true;
  };
  static constexpr size_t kib(size_t count) { return count << 10; }
  static constexpr size_t mib(size_t count) { return count << 20; }
  Holder& hold(const Owner& owner,
               size_t amount = 0,
               Purpose purpose = Purpose::kFixed,
               bool is_evictable = true) {
    Holder& holder = holders.emplace_back(purpose, is_evictable);
    holder.held.open(*pool, owner);
    holder.held.force(amount);
    return holder;
  }
  Holder& transfer(const Owner& owner, size_t amount = 0) {
    return hold(owner, amount, Purpose::kTransfer);
  }
  void end_turn() { world.run_for(milliseconds(1)); }
  bool is_idle() {
    const uint64_t turns = world.turns();
    world.run_for(minutes(1));
    return world.turns() == turns;
  }
  bool exports(std::string_view text) const {
    metrics::Text all;
    budget.write_metrics(all);
    metrics::Family::write_all(metrics::Endpoint::kNode, all);
    return all.take().find(text) != std::string::npos;
  }

  port_sim::World world{1};
  Budget budget{world.machine().clock(), kMemoryBytesMin};
  Pool* pool = &budget.memory;
  std::list<Holder> holders;
  const Owner ann = user_owner("ann");
  const Owner ben = user_owner("ben");
  const Owner node = reserved_owner("node");
  const Owner address = address_owner("192.0.2.1");
};

TEST_F(ReservationTest, WithoutAnOwnerEverythingSucceedsAndNothingIsCharged) {
  Holder free(Purpose::kFixed, false);
  free.held.open_like(Reservation());
  free.held.force(1);
  EXPECT_TRUE(free.held.try_resize(mib(99)) && free.request(mib(99)) && free.held.try_move(ann));
  EXPECT_FALSE(free.held.is_open());
  EXPECT_EQ(pool->used(), 0u);
}

TEST_F(ReservationTest, WhatIsHeldMovesToANewOwner) {
  Reservation& moving = hold(address, mib(1)).held;
  moving.open(*pool, ann);
  moving.open(*pool, ann);
  EXPECT_TRUE(moving.try_move(ann));
  EXPECT_EQ(pool->used_by(ann), mib(1));
  moving.open_like(hold(ben).held);
  EXPECT_EQ(pool->used_by(ben), mib(1));
  EXPECT_TRUE(moving.try_move(node));
  EXPECT_EQ(pool->used(), mib(1));
  moving.force(mib(3));
  EXPECT_FALSE(moving.try_move(address));
  EXPECT_EQ(pool->used_by(node), mib(3));
  EXPECT_FALSE(exports(address.name));
  hold(ann, mib(9));
  EXPECT_TRUE(hold(ben).held.try_move(ann)) << "An empty reservation fits a full share.";
}

TEST_F(ReservationTest, TakingTooMuchIsRefusedWithATimeToRetry) {
  Reservation taken;
  EXPECT_TRUE(taken.take(budget.reads, ann, 48));
  const Result<> more = taken.take(budget.reads, ann, 49);
  EXPECT_EQ(more.error().code, Code::kTooManyRequests);
  EXPECT_EQ(more.error().retry_after_s, 1u);
  EXPECT_EQ(budget.reads.used(), 48u);
}

TEST_F(ReservationTest, EachTierHasItsOwnLimit) {
  for (const auto& [owner, limit] : {std::pair(address, mib(3)), {ann, mib(9)}, {node, mib(13)}}) {
    EXPECT_FALSE(hold(owner).held.try_resize(limit / 3 * 2 + 9));
    EXPECT_TRUE(hold(owner).held.try_resize(limit / 3 * 2));
    holders.clear();
  }
}

TEST_F(ReservationTest, AFullTierStillGrantsTheGuaranteeAndLetsOwnersShrink) {
  Holder& large = hold(ann, mib(10));
  EXPECT_FALSE(hold(ben).held.try_resize(kib(65)));
  for (int i = 0; i < 4; ++i)
    EXPECT_EQ(hold(ben).held.try_resize(kib(64)), i < 3);
  EXPECT_TRUE(large.held.try_resize(mib(9)));
  EXPECT_EQ(pool->used_by(ann), mib(9));
  EXPECT_TRUE(is_idle());
}

TEST_F(ReservationTest, AnOverdraftIsOutsideTheShareUntilItFitsOrPilesUp) {
  Holder& large = transfer(ann, mib(6));
  hold(ben, 5);
  EXPECT_TRUE(large.held.try_resize(mib(8)));
  EXPECT_EQ(pool->used_by(ann), 0u);
  EXPECT_TRUE(exports("owner=\"ann\",resource=\"memory\",tier=\"user\"} 8388608\n"));
  EXPECT_TRUE(exports("owner=\"ben\",resource=\"memory\",tier=\"user\"} 5\n"));
  for (const size_t amount : {mib(1), mib(10)}) {
    large.held.force(amount);
    EXPECT_EQ(pool->used_by(ann), amount);
  }
}

TEST_F(ReservationTest, EachPurposeHasAnOverdraftAndNodesTheirOwnForTransfers) {
  EXPECT_FALSE(transfer(address).request(mib(8)));
  holders.clear();
  EXPECT_TRUE(transfer(ann).request(mib(8)));
  EXPECT_TRUE(transfer(node).request(mib(8)));
  EXPECT_TRUE(hold(ann, 0, Purpose::kWork).request(mib(8)));
  EXPECT_EQ(pool->used(), mib(24));
}

TEST_F(ReservationTest, AFreeOverdraftGoesToTheOwnerThatHoldsLeast) {
  Holder& first = transfer(ann, mib(8));
  Holder& small = transfer(ben);
  Holder& large = transfer(ann);
  hold(ann, mib(1));
  EXPECT_FALSE(small.request(mib(8)) || large.request(mib(8)));
  end_turn();
  first.held.close();
  Holder& other = hold(ben, 0, Purpose::kWork);
  EXPECT_FALSE(other.request(mib(8)));
  EXPECT_TRUE(transfer(ann).request(kib(1))) << "Small requests do not queue behind large ones.";
  end_turn();
  EXPECT_EQ(small.calls + large.calls + other.calls, "grantedgranted");
  EXPECT_EQ(small.held.amount(), mib(8));
}

TEST_F(ReservationTest, ARepeatedRequestKeepsItsDeadlineAndAClosedOneIsNotAnswered) {
  Holder& waiter = hold(ann);
  EXPECT_FALSE(waiter.request(mib(8), milliseconds(300)));
  EXPECT_FALSE(waiter.request(mib(9), seconds(9)));
  waiter.held.open(*pool, ann);
  world.run_for(milliseconds(299));
  EXPECT_EQ(waiter.calls, "");
  world.run_for(milliseconds(2));
  EXPECT_EQ(waiter.calls, "refused");
  EXPECT_FALSE(waiter.request(mib(8), seconds(1)));
  waiter.held.close();
  world.run_for(seconds(2));
  EXPECT_EQ(waiter.calls, "refused");
}

TEST_F(ReservationTest, NothingWakesUpAfterTheLastWaiterIsServedOrThePoolIsGone) {
  Holder& large = hold(ann, mib(6));
  Holder& waiter = hold(ann);
  EXPECT_FALSE(waiter.request(mib(1)));
  end_turn();
  large.held.close();
  end_turn();
  EXPECT_EQ(waiter.held.amount(), mib(1));
  EXPECT_TRUE(is_idle());
  {
    Pool brief(world.machine().clock(), budget.memory.limits());
    pool = &brief;
    hold(ann, mib(20));
    holders.clear();
  }
  EXPECT_TRUE(is_idle());
}

TEST_F(ReservationTest, AnOwnerMayQueue512RequestsAndCountsAreNeverEvicted) {
  pool = &budget.reads;
  Holder& large = hold(ann, mib(1));
  for (int i = 0; i < 513; ++i)
    EXPECT_FALSE(hold(ann).request(1));
  end_turn();
  EXPECT_EQ(holders.back().calls, "refused");
  holders.pop_back();
  EXPECT_EQ(holders.back().calls + large.calls, "");
}

TEST_F(ReservationTest, EvictionSparesOverdraftsAndWhatCannotBeClosed) {
  const Owner owner = user_owner("evicted");
  Holder& overdraft = transfer(owner, mib(8));
  hold(owner, mib(11), Purpose::kFixed, false);
  Holder& victim = hold(owner, kib(256));
  EXPECT_FALSE(hold(ben).request(mib(8)));
  end_turn();
  EXPECT_EQ(victim.calls, "");
  hold(ben, mib(1));
  end_turn();
  EXPECT_EQ(victim.calls + overdraft.calls, "evicted");
  EXPECT_TRUE(exports(R"(coracle_budget_evictions_total{owner="evicted")"));
}

TEST_F(ReservationTest, AHolderThatReleasesNothingIsEvictedOnceInATurn) {
  Holder& holder = hold(ann, mib(12));
  holder.releases = false;
  end_turn();
  EXPECT_EQ(holder.calls, "evicted");
}

TEST_F(ReservationTest, InACrowdOfSmallOwnersOnlyAddressesAreEvicted) {
  for (int i = 0; i < 48; ++i) {
    hold(user_owner(std::to_string(i)), kib(256));
    hold(address_owner(std::to_string(i)), kib(256));
  }
  end_turn();
  EXPECT_EQ(pool->used(), mib(12 + 3));
}

TEST_F(ReservationTest, AnAddressWithinItsShareKeepsItsConnections) {
  Holder& first = hold(address, mib(1));
  hold(address, mib(1));
  end_turn();
  EXPECT_EQ(first.calls, "");
  hold(address, kib(512));
  end_turn();
  EXPECT_EQ(first.calls, "evicted");
}

TEST_F(ReservationTest, AnOverdraftLastsAMinuteOrFiveSecondsForALargerOwner) {
  for (const auto& [also_held, time] : {std::pair(mib(0), 60), {mib(6), 5}}) {
    Holder& slow = transfer(ann, mib(8));
    hold(ann, also_held);
    EXPECT_FALSE(transfer(ben).request(mib(5)));
    world.run_for(seconds(time - 1));
    EXPECT_EQ(slow.calls, "");
    world.run_for(seconds(2));
    EXPECT_EQ(slow.calls, "evicted");
    holders.clear();
  }
}

TEST_F(ReservationTest, MetricsHaveTypesAndLeaveOutTiersWithoutALimit) {
  EXPECT_TRUE(exports("# TYPE coracle_budget_limit gauge"));
  EXPECT_FALSE(exports(R"(coracle_budget_limit{resource="joins",tier="user"})"));
}

TEST(RateLimit, RemembersAtMost256Owners) {
  RateLimit limit({1, seconds(10)});
  for (int i = 0; i <= 256; ++i) {
    const Mono now = Mono() + milliseconds(i);
    limit.spend(std::to_string(i), now);
    limit.spend(std::to_string(i), now);
    EXPECT_EQ(limit.allows("0", now), i == 256);
  }
}

}  // namespace
}  // namespace coracle::budget
