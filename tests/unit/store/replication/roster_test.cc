// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/roster.h"

#include <gtest/gtest.h>

namespace coracle::store {
namespace {

Member numbered(raft::NodeId id) {
  return {id,
          "m" + std::to_string(id),
          {"192.0.2.1:6444", "192.0.2.2:6444"},
          "192.0.2.1:6443",
          MemberRole::kLearner,
          true};
}

struct RosterTest : ::testing::Test {
  std::string request(MemberVerb verb, Member member) {
    const MemberRequest asked{1, 1, verb, std::move(member)};
    raft::ConfChange change;
    const Result<> judged = roster.judge(asked, change);
    if (judged) roster.granted(asked);
    return judged ? "" : judged.error().message;
  }

  Roster roster = Roster::founded(7, numbered(1));
};

TEST_F(RosterTest, NamesAndIdsAreUniqueAndBounded) {
  Member namesake = numbered(1);
  EXPECT_EQ(request(MemberVerb::kPromote, namesake), "the member is a voter already");
  EXPECT_EQ(request(MemberVerb::kRemove, namesake), "the last voter cannot be removed");
  namesake.id = 2;
  EXPECT_EQ(request(MemberVerb::kPut, namesake),
            "there is a member named m1 already: remove it first");
  namesake.addresses[1].resize(513);
  EXPECT_EQ(request(MemberVerb::kPut, namesake), "a member's name or addresses are too long");
  for (raft::NodeId id = 2; id <= kMembersMax; ++id)
    EXPECT_EQ(request(MemberVerb::kPut, numbered(id)), "");
  EXPECT_EQ(request(MemberVerb::kPut, numbered(17)), "there are too many members");
  EXPECT_EQ(request(MemberVerb::kRemove, numbered(2)), "");
  EXPECT_EQ(request(MemberVerb::kRemove, numbered(2)), "no such member");
  EXPECT_EQ(request(MemberVerb::kPut, numbered(2)), "the member's id was used before");
}

TEST_F(RosterTest, ANewAddressChangesNoRole) {
  EXPECT_FALSE(roster.find(1)->wants_vote);
  Member moved = numbered(1);
  moved.api_address = "192.0.2.9:6443";
  EXPECT_EQ(request(MemberVerb::kPut, moved), "");
  moved.role = MemberRole::kVoter;
  EXPECT_EQ(roster.members(), std::vector{moved});
}

TEST_F(RosterTest, ItsEncodingIsCompleteAndRefusedIfCutShort) {
  request(MemberVerb::kPut, numbered(2));
  request(MemberVerb::kPut, numbered(3));
  roster.configured({{1, 2}, {1, 4}, {3}, {4}, true});
  EXPECT_FALSE(roster.find(2)->wants_vote);
  const std::string bytes = roster.encode();
  const Roster read = Roster::decode(bytes).value();
  EXPECT_EQ(read.members(), roster.members());
  EXPECT_EQ(read.configuration(), roster.configuration());
  EXPECT_EQ(read.cluster(), 7u);
  EXPECT_EQ(Roster::joining(8, {}).cluster(), 8u);
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(Roster::decode(bytes.substr(0, size))) << size;
  for (const int verb : {0, 4})
    EXPECT_FALSE(
        MemberRequest::decode(MemberRequest{1, 1, static_cast<MemberVerb>(verb), {}}.encode()));
}

}  // namespace
}  // namespace coracle::store
