// SPDX-License-Identifier: GPL-2.0-or-later
#include "raft/changer.h"

#include <gtest/gtest.h>

#include "tests/unit/raft/describe.h"

namespace coracle::raft {
namespace {

constexpr Change voter(NodeId id) {
  return {Change::Type::kAddVoter, id};
}
constexpr Change learner(NodeId id) {
  return {Change::Type::kAddLearner, id};
}
constexpr Change without(NodeId id) {
  return {Change::Type::kRemove, id};
}

struct ChangerTest : ::testing::Test {
  // The configuration and the members that have a progress, or the error.
  std::string apply(std::vector<Change> changes) {
    Result<Membership> next = Changer(now, {}, 5).apply({{}, std::move(changes), {}});
    if (!next) return next.error().message;
    now = std::move(*next);
    EXPECT_EQ(restore_membership(conf_state(now.config), {}, 5)->config, now.config);
    std::string text = describe(now.config) + " /";
    for (const auto& [id, progress] : now.progress)
      text += " " + std::to_string(id) + (progress.learner ? "L" : "");
    return text;
  }

  Membership now;
};

TEST_F(ChangerTest, OneMemberAtATime) {
  EXPECT_EQ(apply({voter(1), voter(2)}), "can't make a zero-voter config joint");
  EXPECT_EQ(apply({voter(1)}), "voters=(1) / 1");
  EXPECT_EQ(apply({without(1)}), "removed all voters");
  EXPECT_EQ(apply({voter(kNobody)}), "voters=(1) / 1");
  EXPECT_EQ(apply({learner(2)}), "voters=(1) learners=(2) / 1 2L");
  now.progress.find(2)->second.acknowledged(4);
  EXPECT_EQ(apply({voter(2)}), "voters=(1 2) / 1 2");
  EXPECT_EQ(apply({learner(2)}), "voters=(1) learners=(2) / 1 2L");
  EXPECT_EQ(now.progress.find(2)->second.match(), 4u);
  EXPECT_EQ(apply({without(2)}), "voters=(1) / 1");
  EXPECT_EQ(apply({}), "can't leave a non-joint config");
  const Change replacement[] = {voter(2), without(1)};
  EXPECT_FALSE(Changer(now, {}, 5).simple(replacement));
}

TEST_F(ChangerTest, OutgoingVotersStayUntilTheJointConfigurationEnds) {
  for (const NodeId id : {1u, 2u, 3u})
    apply({voter(id)});
  EXPECT_EQ(apply({learner(1), voter(1), learner(2), learner(3), without(3), voter(4)}),
            "voters=(1 4)&&(1 2 3) learners_next=(2) autoleave / 1 2 3 4");
  EXPECT_EQ(apply({voter(5)}), "can't apply simple config change in joint config");
  EXPECT_EQ(apply({voter(5), voter(6)}), "config is already joint");
  EXPECT_EQ(apply({}), "voters=(1 4) learners=(2) / 1 2L 4");
}

TEST_F(ChangerTest, AnInconsistentConfigurationIsRefused) {
  apply({voter(1)});
  const std::pair<Config, const char*> cases[] = {
      {{{NodeSet{1}, {}}, {2}, {}, false}, "no progress for 2"},
      {{{NodeSet{1}, {}}, {}, {1}, false}, "1 cannot be in the next learner set"},
      {{{NodeSet{1}, {}}, {1}, {}, false}, "1 is both learner and voter"},
      {{{NodeSet{1}, {}}, {}, {}, true}, "a non-joint configuration has joint fields set"}};
  for (const auto& [config, error] : cases) {
    now.config = config;
    EXPECT_EQ(apply({voter(kNobody)}), error);
  }
}

TEST(JointQuorum, BothHalvesMustAgree) {
  const Voters voters{{1, 2, 3}, {3, 4, 5}};
  EXPECT_EQ(vote_result(voters, {{1, true}, {2, true}}), Vote::kPending);
  EXPECT_EQ(vote_result(voters, {{1, true}, {3, true}, {4, true}}), Vote::kWon);
  EXPECT_EQ(vote_result(voters, {{4, false}, {5, false}}), Vote::kLost);
}

}  // namespace
}  // namespace coracle::raft
