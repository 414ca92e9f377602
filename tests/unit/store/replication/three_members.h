// SPDX-License-Identifier: GPL-2.0-or-later
// Three stores, of which member 1 leads, and callers that record their answers as text.
#pragma once

#include <gtest/gtest.h>

#include "base/log.h"
#include "base/search.h"
#include "tests/sim/store_group.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {

struct Answer final {
  void on_outcome(Result<api::Change> outcome) { text += outcome ? "ok" : outcome.error().message; }
  void on_confirmed(Result<> outcome) { text += outcome ? "ok" : outcome.error().message; }
  Callback<Result<>> callback() { return {this, &Answer::on_confirmed}; }

  std::string text;  // empty while there is none
  Handle handle;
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
    Answer& answer = answers.emplace_back();
    answer.handle = group.store(at).propose(std::move(proposal), {&answer, &Answer::on_outcome});
    return answer;
  }
  Answer& read(raft::NodeId at, const ReadOptions& options = {}) {
    Answer& answer = answers.emplace_back();
    answer.handle = group.store(at).confirm(answer.callback(), options);
    if (!answer.handle.is_pending()) answer.text = "at once";
    return answer;
  }
  Answer& transfer(raft::NodeId at, raft::NodeId to) {
    Answer& answer = answers.emplace_back();
    answer.handle = members(at).transfer(to, answer.callback());
    return answer;
  }
  Answer& add(raft::NodeId at, const std::string& name) {
    Answer& answer = answers.emplace_back();
    answer.handle = members(at).put_member({.name = name, .addresses = {}, .api_address = {}},
                                           answer.callback());
    return answer;
  }
  Answer& remove(raft::NodeId at, raft::NodeId id) {
    Answer& answer = answers.emplace_back();
    answer.handle = members(at).remove(id, answer.callback());
    return answer;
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
