// SPDX-License-Identifier: GPL-2.0-or-later
// Three stores, of which member 1 leads, and callers that record their answers as text.
#pragma once

#include <gtest/gtest.h>

#include "base/log.h"
#include "base/search.h"
#include "tests/sim/store_group.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {

struct Answer final : Waiter, ReadWaiter, MembershipWaiter {
  void on_outcome(Result<api::Change> outcome) override {
    text += outcome ? "ok" : outcome.error().message;
  }
  void on_confirmed(Result<> outcome) override { text += outcome ? "ok" : outcome.error().message; }
  void on_membership(Result<> outcome) override { on_confirmed(outcome); }

  std::string text;  // empty while there is none
};

struct ThreeMembers : ::testing::Test {
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
    ASSERT_TRUE(group.grow(3));
    world.run_for(seconds(3));
  }

  static Proposal put(const std::string& name, uint64_t expected = 0) {
    return {Operation::kPut, &api::kConfigMap, "d", name, config_map("d", name, "v"), expected};
  }
  Answer& propose(raft::NodeId at, Proposal proposal) {
    group.store(at).propose(std::move(proposal), answers.emplace_back());
    return answers.back();
  }
  Answer& read(raft::NodeId at, const ReadOptions& options = {}) {
    if (group.store(at).confirm(answers.emplace_back(), options)) answers.back().text = "at once";
    return answers.back();
  }
  Answer& transfer(raft::NodeId at, raft::NodeId to) {
    members(at).transfer(to, answers.emplace_back());
    return answers.back();
  }
  Answer& add(raft::NodeId at, const std::string& name) {
    members(at).put_member({.name = name, .addresses = {}, .api_address = {}},
                           answers.emplace_back());
    return answers.back();
  }
  Answer& remove(raft::NodeId at, raft::NodeId id) {
    members(at).remove(id, answers.emplace_back());
    return answers.back();
  }
  // By default it waits for some round trips, but for no tick.
  std::string await(const Answer& answer, Duration limit = milliseconds(30)) {
    world.run_until([&] { return !answer.text.empty(); }, limit);
    return answer.text;
  }
  Membership& members(raft::NodeId at) { return group.store(at).membership(); }
  Standing standing(raft::NodeId at) { return members(at).standing(); }
  void hang_log(raft::NodeId at, bool hangs) {
    static_cast<port_sim::SimQueue&>(*group.peer(at).log_queue).set_hanging(hangs);
  }

  port_sim::World world{3};
  std::deque<Answer> answers;
  sim::StoreGroup group{world, 3};
};

}  // namespace coracle::store
