// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/controller/planner.h"

#include <algorithm>
#include <random>

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::controllers {
namespace {

class UpdatePlanner : public ::testing::Test {
 protected:
  using State = api::UpdateState;
  using Step = api::UpdateStep;

  UpdatePlanner() { add_plan("first"); }

  void add_plan(const std::string& name) {
    fleet_.plans.emplace_back().name = name;
    fleet_.plans.back().attempt = {name, "sha256:" + std::string(64, 'a')};
    for (FleetNode& each : fleet_.nodes)
      each.selection += FleetNode::kSelected;
  }
  // A name that begins with s is a server's, and one with c a canary's.
  void add_nodes(std::string_view names) {
    for (const std::string_view name : split(names, ' ')) {
      FleetNode& added = fleet_.nodes.emplace_back();
      added.name = name;
      added.is_server = name[0] == 's';
      added.selection.assign(fleet_.plans.size(),
                             name[0] == 'c' ? FleetNode::kCanary : FleetNode::kSelected);
      if (name[0] == 'c') plan().has_canary = true;
    }
  }
  FleetPlan& plan() { return fleet_.plans[0]; }
  FleetNode& node(std::string_view name) {
    return *std::ranges::find(fleet_.nodes, name, &FleetNode::name);
  }
  static void store(FleetNode& to, const api::UpdateOrder& order) {
    if (order.has_cordoned != to.order.has_cordoned) to.is_cordoned = order.has_cordoned;
    if (order.step != to.order.step) to.time_in_step = {};
    to.order = api::UpdateOrder::parse(order.text());
  }

  // Plans until all is settled, while Ready nodes download. Returns the nodes that have a turn.
  std::string settle() {
    std::string turns;
    for (int pass = 0; pass < 5; ++pass) {
      decision_ = plan_fleet_update(fleet_);
      turns.clear();
      for (size_t n = 0; n < fleet_.nodes.size(); ++n) {
        FleetNode& each = fleet_.nodes[n];
        store(each, decision_.nodes[n].order);
        if (each.order.is_turn()) turns += each.name + " ";
        if (!each.is_ready || each.order.step != Step::kDownload || each.name == "old") continue;
        each.report = {};
        each.report.state = State::kDownloaded;
        each.report.attempt = each.order.attempt;
      }
    }
    return std::string(trim(turns));
  }
  std::string report(std::string_view name, State state, std::string_view problem = {}) {
    node(name).report.state = state;
    node(name).report.problem = problem;
    return settle();
  }
  std::string finish(std::string_view name) { return report(name, State::kUpdated); }
  void reboot(std::string_view name) {
    settle();
    report(name, State::kInstalled);
    report(name, State::kRebooting);
  }
  std::string status(size_t p = 0) const {
    const PlanDecision& of = decision_.plans[p];
    return join({of.phase, " ", std::to_string(of.updated), "/", std::to_string(of.nodes), " ",
                 of.message});
  }

  Fleet fleet_;
  FleetDecision decision_;
};

TEST_F(UpdatePlanner, AnUpdatedCanaryThatFallsBackStopsThePlan) {
  add_nodes("c1 a1");
  reboot("c1");
  EXPECT_EQ(finish("c1"), "a1");
  EXPECT_EQ(report("c1", State::kFailed, "rolled back"), "");
  EXPECT_EQ(status(), "Stopped 0/2 c1: rolled back");
}

TEST_F(UpdatePlanner, TakesCanariesThenEachServerAloneThenAgents) {
  add_nodes("a1 a2 a3 c1 s1 s2");
  plan().concurrency = 2;
  EXPECT_EQ(settle(), "c1");
  EXPECT_EQ(finish("c1"), "s1");
  EXPECT_EQ(finish("s1"), "s2");
  EXPECT_EQ(finish("s2"), "a1 a2");
  EXPECT_EQ(finish("a2"), "a1 a3");
  finish("a1");
  finish("a3");
  EXPECT_EQ(status(), "Complete 6/6 ");
}

TEST_F(UpdatePlanner, WaitsForAServerThatIsDownEvenIfItIsNotSelected) {
  add_nodes("s1 s2");
  node("s2").selection = FleetNode::kUnselected;
  node("s2").is_ready = false;
  EXPECT_EQ(settle(), "");
  EXPECT_EQ(status(), "Waiting 0/1 s1: Downloaded: the server s2 is down");
}

TEST_F(UpdatePlanner, NeedsOneCanaryAndPassesOverOfflineOnes) {
  add_nodes("a1 c1 c2");
  node("c1").is_ready = node("c2").is_ready = false;
  EXPECT_EQ(settle(), "");
  EXPECT_TRUE(status().ends_with("a1: Downloaded: waiting for the canary c2")) << status();
  node("c2").is_ready = true;
  EXPECT_EQ(settle(), "c2");
  EXPECT_EQ(finish("c2"), "a1");
  finish("a1");
  EXPECT_EQ(status(), "Waiting 2/3 c1: Offline: it updates when it is Ready");
  node("c1").is_ready = true;
  EXPECT_EQ(settle(), "c1");
}

TEST_F(UpdatePlanner, NamesSelectorsThatMatchNothing) {
  settle();
  EXPECT_EQ(status(), "Waiting 0/0 spec.nodeSelector selects no node");
  add_nodes("a1");
  plan().has_canary = true;
  EXPECT_EQ(settle(), "");
  EXPECT_TRUE(status().ends_with("spec.canary selects none of the plan's nodes"));
}

TEST_F(UpdatePlanner, PassesOverANodeThatIsOldOrLeavesBeforeItInstalls) {
  add_nodes("old a1 a2");
  EXPECT_EQ(settle(), "a1");
  node("a1").is_ready = false;
  EXPECT_EQ(settle(), "a2");
  finish("a2");
  EXPECT_EQ(status(), "Waiting 1/3 old: Pending: no answer yet");
}

TEST_F(UpdatePlanner, StopsAtAFailureAndRetriesOnlyWhatIsLeft) {
  add_nodes("a1 a2 a3 a4");
  plan().concurrency = 3;
  reboot("a1");
  EXPECT_EQ(report("a2", State::kFailed, "rolled back"), "a1");
  EXPECT_EQ(finish("a1"), "");
  EXPECT_EQ(status(), "Stopped 1/4 a2: rolled back");
  ++plan().attempt.retry;
  EXPECT_EQ(settle(), "a2 a3 a4");
}

TEST_F(UpdatePlanner, StaysStoppedWhenTheFailedNodeIsDeleted) {
  add_nodes("a1");
  plan().stop_reason = "a0: rolled back";
  EXPECT_EQ(settle(), "");
  EXPECT_EQ(node("a1").order.step, Step::kHold);
}

TEST_F(UpdatePlanner, StopsWhenANodeDoesNotReturn) {
  add_nodes("a1 a2");
  reboot("a1");
  node("a1").is_ready = false;
  EXPECT_EQ(settle(), "a1");
  node("a1").time_in_step = plan().timeout;
  EXPECT_EQ(settle(), "");
  EXPECT_EQ(status(), "Stopped 0/2 a1: the reboot timed out after 30m: the node is not Ready");
  ++plan().attempt.retry;
  EXPECT_EQ(settle(), "a2");
}

TEST_F(UpdatePlanner, ClosingTheWindowEndsDrainsAndOnlyItsOwnCordons) {
  add_nodes("a1 a2 a3");
  plan().concurrency = 3;
  plan().drains = node("a1").is_cordoned = true;
  node("a1").pods = node("a2").pods = "x ";
  reboot("a3");
  report("a1", State::kInstalled);
  report("a2", State::kInstalled);
  EXPECT_EQ(node("a2").order.step, Step::kDrain);
  EXPECT_TRUE(node("a2").is_cordoned);
  plan().closed_window = "closed";
  EXPECT_EQ(settle(), "a3");
  EXPECT_TRUE(node("a1").is_cordoned);
  EXPECT_FALSE(node("a2").is_cordoned);
}

TEST_F(UpdatePlanner, ARebootOutlastsItsPlan) {
  add_nodes("s1 s2");
  plan().drains = true;
  reboot("s1");
  plan().attempt.plan_uid = "recreated";
  EXPECT_EQ(settle(), "s1");
  fleet_.plans.clear();
  EXPECT_EQ(settle(), "s1");
  EXPECT_TRUE(node("s1").is_cordoned);
  finish("s1");
  EXPECT_FALSE(node("s1").is_cordoned);
  EXPECT_EQ(node("s1").order.text() + node("s2").order.text(), "");
}

TEST_F(UpdatePlanner, ASecondPlanWaitsAndACompleteOneNeverReturns) {
  add_nodes("a1");
  add_plan("second");
  settle();
  EXPECT_EQ(status(1),
            "Waiting 0/1 a1 belongs to the plan first until that is complete or deleted");
  finish("a1");
  plan().is_complete = true;
  EXPECT_EQ(settle(), "a1");
  finish("a1");
  fleet_.plans.pop_back();
  add_nodes("a2");
  EXPECT_EQ(settle(), "");
}

TEST_F(UpdatePlanner, KeepsOneReplicaOfEachVolume) {
  add_nodes("a1 a2 a3");
  plan().concurrency = 3;
  fleet_.replicas = {{"db", 0, 1}, {"db", 1, 0}};
  EXPECT_EQ(settle(), "a1 a3");
  fleet_.replicas[1].is_needed = true;
  EXPECT_EQ(finish("a1"), "a3");
  fleet_.replicas[1].is_needed = false;
  EXPECT_EQ(settle(), "a2 a3");
}

TEST_F(UpdatePlanner, ListsFewOfAThousandNodesWithTheFailedOneFirst) {
  for (int n = 0; n < 1000; ++n)
    add_nodes("a" + std::to_string(n));
  settle();
  report("a999", State::kFailed, "no");
  EXPECT_EQ(decision_.plans[0].pending.size(), kPendingNodesMax);
  EXPECT_EQ(decision_.plans[0].pending[0], 999U);
}

TEST_F(UpdatePlanner, AServerIsAloneWhicheverWritesAreLost) {
  add_nodes("a1 a2 a3 s1 s2 s3");
  add_plan("second");
  std::mt19937 random(1);
  int server_turns = 0;
  for (int round = 0; round < 20'000; ++round) {
    FleetNode& some = fleet_.nodes[random() % 6];
    FleetPlan& edited = fleet_.plans[random() % 2];
    edited.is_paused = random() % 30 == 0;
    if (random() % 50 == 0) edited.attempt.plan_uid = std::to_string(round);
    some.selection[0] = random() % 8 == 0 ? FleetNode::kUnselected : FleetNode::kSelected;
    some.report.attempt = some.order.attempt;
    some.report.state = some.report.state == State::kRebooting ? State::kUpdated
                        : some.order.step == Step::kReboot     ? State::kRebooting
                        : some.order.is_turn()                 ? State::kInstalled
                                                               : State::kDownloaded;
    decision_ = plan_fleet_update(fleet_);
    int turns = 0;
    bool has_server = false;
    for (size_t n = 0; n < 6; ++n) {
      if (random() % 3 != 0) store(fleet_.nodes[n], decision_.nodes[n].order);
      if (!fleet_.nodes[n].order.is_turn()) continue;
      ++turns;
      has_server = has_server || fleet_.nodes[n].is_server;
    }
    ASSERT_TRUE(!has_server || turns == 1) << round;
    if (has_server) ++server_turns;
  }
  EXPECT_GT(server_turns, 1000);
}

}  // namespace
}  // namespace coracle::controllers
