// SPDX-License-Identifier: GPL-2.0-or-later
#include <random>

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "network/node/vip/vip_frames.h"

namespace coracle::proxy {
namespace {

// Nodes on one link, a millisecond at a time, with a client that believes the last announcement.
class VipElectionTest : public ::testing::Test {
 protected:
  struct Node {
    VipElection election;
    VipHealth health = VipHealth::kGood;
    int side = 0;  // of a partition; the client is on side 0
    bool runs = true;
  };

  void start(int count) {
    nodes_.clear();
    for (int i = 0; i < count; i++) {
      nodes_.push_back({VipElection(std::string(5, '\2') +
                                    static_cast<char>(random_() % 32 * 8 + unsigned(i)))});
      nodes_.back().election.set_addresses({vip_}, now_);
    }
    run(seconds(3));
  }
  void run(Duration time) {
    for (const Mono end = now_ + time; now_ < end; now_ = now_ + milliseconds(1)) {
      for (Node& node : nodes_) {
        if (node.runs && node.election.next_step().value_or(end) <= now_) step(node);
      }
    }
  }
  void step(Node& node) {
    const VipElection::Effects effects = node.election.step(node.health, now_);
    if (!effects.announced.empty() && node.side == 0) cached_ = &node;
    for (const std::string& payload : encode_advertisement(effects.advertisement)) {
      frames_++;
      for (Node& other : nodes_) {
        if (other.runs && other.side == node.side && random_() % 100 >= loss_percent_)
          other.election.receive(*parse_advertisement(payload), other.health, now_);
      }
    }
  }
  // Null unless exactly one node on the client's side holds it, and the client knows.
  Node* holder() {
    std::vector<Node*> holders;
    for (Node& node : nodes_) {
      if (node.runs && node.side == 0 && node.election.holds(vip_, now_)) holders.push_back(&node);
    }
    return holders == std::vector{cached_} ? cached_ : nullptr;
  }

  const Ip vip_ = *parse_ip("192.0.2.50");
  Mono now_{seconds(100).ns};
  std::minstd_rand random_{1};  // NOLINT(cert-msc32-c,cert-msc51-cpp): reproducible
  std::vector<Node> nodes_;
  Node* cached_ = nullptr;
  unsigned loss_percent_ = 0;
  int frames_ = 0;
};

TEST_F(VipElectionTest, OnlyTheHolderSendsAndItsSuccessorNeedsNoQuorum) {
  start(3);
  Node* first = holder();
  ASSERT_NE(first, nullptr);
  frames_ = 0;
  run(seconds(10));
  EXPECT_EQ(frames_, 40);
  first->runs = false;
  for (Node& node : nodes_)
    node.health = VipHealth::kBad;
  run(kHolderTimeout + kClaimFor + milliseconds(5));
  Node* second = holder();
  ASSERT_NE(second, nullptr);
  first->runs = true;  // it had hung, and still thinks that it holds the address
  first->health = second->health;
  EXPECT_FALSE(first->election.holds(vip_, now_));
  run(seconds(3));
  EXPECT_EQ(holder(), second);
}

TEST_F(VipElectionTest, OnlyAHealthyNodeTakesItFromAnUnhealthyHolder) {
  start(3);
  Node* first = holder();
  ASSERT_NE(first, nullptr);
  first->health = VipHealth::kDoubtful;
  run(seconds(5));
  EXPECT_EQ(holder(), first);
  first->health = VipHealth::kBad;
  run(milliseconds(600));
  Node* second = holder();
  EXPECT_TRUE(second != nullptr && second != first);
  first->health = VipHealth::kGood;
  run(seconds(5));
  EXPECT_EQ(holder(), second);
}

TEST_F(VipElectionTest, AHolderThatResignsIsReplacedAtOnceAndFallsSilent) {
  start(2);
  Node* first = holder();
  ASSERT_NE(first, nullptr);
  first->election.set_addresses({}, now_);
  run(kClaimFor + milliseconds(50));
  EXPECT_TRUE(holder() != nullptr && holder() != first);
  EXPECT_FALSE(first->election.next_step());
}

TEST_F(VipElectionTest, AfterAnyPartitionTheClientKnowsTheOnlyHolder) {
  for (int round = 0; round < 60; round++) {
    start(2 + round % 4);
    loss_percent_ = round % 2 == 0 ? 0 : 20;
    for (int turn = 0; turn < 3; turn++) {
      for (Node& node : nodes_) {
        node.side = static_cast<int>(random_() % 3);
        node.health = static_cast<VipHealth>(random_() % 3);
      }
      run(milliseconds(static_cast<int64_t>(random_() % 3000)));
    }
    loss_percent_ = 0;
    for (Node& node : nodes_)
      node.side = 0;
    run(seconds(2));
    ASSERT_NE(holder(), nullptr) << round;
  }
}

TEST(VipFrames, AdvertisementsAreSplitAndSurvivePaddingButNoDamage) {
  Advertisement sent{"abcdef", VipHealth::kDoubtful};
  for (uint32_t i = 0; i < 70; i++)
    sent.entries.push_back({Ip4{0xc0000200 + i}, static_cast<VipRole>(i % 3)});
  std::vector<Advertisement::Entry> received;
  for (const std::string& payload : encode_advertisement(sent)) {
    EXPECT_LE(payload.size(), 576u);
    const std::optional<Advertisement> parsed =
        parse_advertisement(payload + std::string(30, '\0'));
    ASSERT_TRUE(parsed);
    received.insert(received.end(), parsed->entries.begin(), parsed->entries.end());
    for (size_t size = 0; size < payload.size(); size++)
      EXPECT_FALSE(parse_advertisement(payload.substr(0, size)));
  }
  EXPECT_EQ(received, sent.entries);
  sent.entries = {{*parse_ip("192.0.2.50"), VipRole::kHolder}};
  EXPECT_EQ(hex(encode_advertisement(sent).at(0)),
            "637263560161626364656601010200000000000000000000ffffc0000232");
}

TEST(VipFrames, AnAnnouncementOrATruncatedRequestIsNotAnswered) {
  const auto parse = [](std::string_view payload) {
    return parse_neighbour_query(port::EtherType::kArp, payload, "abcdef");
  };
  const std::string request = *from_hex("0001080006040001616263646566c0000201000000000000c0000232");
  ASSERT_TRUE(parse(request));
  EXPECT_EQ(parse(request)->target.text(), "192.0.2.50");
  EXPECT_FALSE(parse(request.substr(0, request.size() - 1)));
  EXPECT_FALSE(parse(neighbour_announcement(*parse_ip("192.0.2.50"), "abcdef").payload));
}

}  // namespace
}  // namespace coracle::proxy
