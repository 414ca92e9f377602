// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/tar_headers.h"
#include "image/node/peer/election.h"
#include "tests/unit/image/store_fixture.h"

namespace coracle::node {
namespace {

class TarHeadersTest : public StoreFixture {};

TEST_F(TarHeadersTest, EachLayerIsRebuiltByteForByte) {
  const std::string lower = tar_entry("usr/", "", '5') + tar_entry("lib", "", '2', "usr") +
                            tar_entry("linked", "in the lower layer") + tar_entry("empty", "");
  const std::string upper = tar_entry("lib/large", std::string(200'001, 'x')) +
                            tar_entry("link", "", '1', "linked") +
                            tar_entry(".wh.empty", std::string(40'000, 'w'));
  load(layout_archive(TestImage({lower, upper}), "a:1"));
  const std::vector<std::string>& names = find("a:1")->layers;
  ASSERT_EQ(names.size(), 2u);
  for (size_t i = 0; i < names.size(); ++i) {
    const auto stream = RebuiltLayer::open(machine_.disk(), store().paths().layer(names[i]),
                                           store().paths().header_file(names[i]));
    ASSERT_TRUE(stream);
    const Result<std::string> rebuilt = read_whole(**stream, 1 << 20);
    ASSERT_TRUE(rebuilt) << rebuilt.error().message;
    EXPECT_EQ(digest_of(*rebuilt), digest_of(tar_end(i == 0 ? lower : upper)));
    EXPECT_LT(machine_.disk().stat(store().paths().header_file(names[i]))->size, 1000u);
  }
}

struct ElectingNode {
  std::string name;
  PullElection election{name};
  std::vector<KnownPeer> peers = {};
  std::vector<size_t> to_ask = {};
  bool downloads = false;
};

// One decision, or one question to one peer.
void advance(ElectingNode& node, const std::vector<ElectingNode>& nodes) {
  if (node.downloads) return;
  if (!node.to_ask.empty()) {
    KnownPeer& known = node.peers[node.to_ask.back()];
    node.to_ask.pop_back();
    for (const ElectingNode& other : nodes) {
      if (other.name == known.peer.name) known.offer.role = other.election.role();
    }
    return;
  }
  const PullStep step = node.election.next_step(node.peers, {"id", "layer", "chain-layer"}, 0);
  node.downloads = step.type == PullStep::Type::kFromRegistry;
  for (size_t i = 0; i < node.peers.size(); ++i) {
    if (step.type == PullStep::Type::kAskAll || i == step.peer) node.to_ask.push_back(i);
  }
}

TEST(PullElectionTest, ExactlyOneNodeDownloadsInAnyOrderOfEvents) {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    std::vector<ElectingNode> nodes = {{"a"}, {"b"}, {"c"}, {"d"}, {"e"}};
    for (ElectingNode& node : nodes) {
      for (const ElectingNode& other : nodes) {
        if (&other != &node) node.peers.push_back({{other.name, {}, true}});
      }
    }
    uint32_t random = seed;
    for (int turn = 0; turn < 1000; ++turn) {
      random = random * 1664525 + 1013904223;
      advance(nodes[(random >> 16) % nodes.size()], nodes);
    }
    ASSERT_EQ(std::ranges::count_if(nodes, &ElectingNode::downloads), 1) << "seed " << seed;
  }
}

TEST(PullElectionTest, ALeaderThatFailsOrCannotSendTheLayerIsNotAwaited) {
  const LayerIdentity layer{"id", "layer", "chain-layer"};
  const auto step_beside = [&](const KnownPeer& leader) {
    PullElection election("b");
    EXPECT_EQ(election.next_step({{{"a", {}, true}}}, layer, 0).type, PullStep::Type::kAskAll);
    return election.next_step({leader}, layer, 0).type;
  };
  const KnownPeer leader{{"a", {}, true}, {.layers = {}, .role = PullRole::kLeader}};
  EXPECT_EQ(step_beside(leader), PullStep::Type::kAskOne);
  std::vector<KnownPeer> useless(3, leader);
  useless[0].is_stuck = true;
  useless[1].has_failed = true;
  useless[2].offer.layers_done = 1;
  for (const KnownPeer& each : useless)
    EXPECT_EQ(step_beside(each), PullStep::Type::kFromRegistry);
  useless[2].offer.layers = {"chain-layer"};
  EXPECT_EQ(step_beside(useless[2]), PullStep::Type::kFromPeer);
}

}  // namespace
}  // namespace coracle::node
