// SPDX-License-Identifier: GPL-2.0-or-later
// A server that is alone asks, and the servers on its network answer.
#include "cluster/search/cluster_search.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "cluster/agent_identity.h"
#include "cluster/search/search_responder.h"
#include "cluster/tokens/bootstrap_token.h"
#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::cluster {
namespace {

struct FixedMembership final : store::Membership {
  uint64_t cluster() const override { return 77; }
  const std::vector<store::Member>& members() const override { return list; }
  store::Standing standing() const override { return now; }
  Handle subscribe_to_standing(Callback<>) override { return {}; }
  Handle subscribe_to_heartbeats(Callback<std::string_view>) override { return {}; }
  Handle subscribe_to_damaged_rows(Callback<const std::string&>) override { return {}; }
  Handle put_member(store::Member, Callback<Result<>>) override { return {}; }
  Handle promote(raft::NodeId, Callback<Result<>>) override { return {}; }
  Handle remove(raft::NodeId, Callback<Result<>>) override { return {}; }
  Handle transfer(raft::NodeId, Callback<Result<>>) override { return {}; }
  bool all_members_support(uint8_t) const override { return true; }
  std::vector<store::Member> list;
  store::Standing now;
};

// The asker is 10.0.0.2, on a link whose broadcast address is that of the machine 10.0.0.3. That
// machine answers for each of the members in `answering`.
struct ClusterSearchTest : ::testing::Test, port::DatagramEvents {
  ClusterSearchTest() {
    link.of_host = {{"eth0", *parse_cidr("10.0.0.2/30")}};
    membership.list = {{1, "gw1", {}, "10.0.0.9:6443"}, {2, "gw2", {}, "10.0.0.3:6443"}};
    membership.now.leader = 2;
    identity.ca_key_pem = "key";
    config.node_name = "gw1";
    BootstrapToken token;
    token.id = "abcdef";
    token.secret = "0123456789abcdef";
    token.role = "server";
    cluster.put(api::kSecret, token_secret_body(token));
    socket = answerer.datagrams().bind({"0.0.0.0", 6444}, *this).value();
  }
  void on_datagram(std::string_view received, const port::Endpoint& sender) override {
    const std::string bytes(received);  // the simulated network frees both at the first send()
    const port::Endpoint from{sender.host, sender.port};
    for (const raft::NodeId member : answering) {
      membership.now.self = member;
      const std::string answer = responder.respond(bytes, from);
      EXPECT_LE(answer.size(), bytes.size());
      if (answer.empty()) continue;
      EXPECT_TRUE(socket->send(answer, from));
    }
  }
  std::string search(SearchOptions options = {}) {
    struct Outcome final {
      void on_search_ended(const std::optional<FoundCluster>& found) {
        constexpr std::string_view kNames[] = {"", "token", "name", "address", "namesake", "grown"};
        text +=
            !found
                ? "nothing"
                : join({kNames[static_cast<size_t>(found->relation)],
                        found->is_proven ? " proven" : "", " at ", endpoint_text(found->server)});
      }
      std::string text;
    } outcome;
    ClusterSearch running(*this, asker.datagrams(), config, {&outcome, &Outcome::on_search_ended});
    running.start(std::move(options));
    world.run_for(seconds(2));
    return outcome.text;
  }

  // As a Host.
  port::Clock& clock() { return asker.clock(); }
  port::Random& random() { return asker.random(); }
  port::Network& network() { return asker.network(); }
  port::Disk& disk() { return asker.disk(); }
  port::Links& links() { return link; }
  port::JobQueues& queues() { return asker.queues(); }

  port_sim::World world{5};
  port_sim::Machine& first = world.machine("a");
  port_sim::Machine& asker = world.machine("b");
  port_sim::Machine& answerer = world.machine("c");
  node::FakeLinks link;
  node::FakeCluster cluster{first.clock()};
  FixedMembership membership;
  Identity identity;
  SearchResponder responder{membership, cluster.state(), identity, 6443};
  std::vector<raft::NodeId> answering = {2};
  std::unique_ptr<port::Datagrams> socket;
  Config config;
};

TEST_F(ClusterSearchTest, AMissingMemberIsKnownByItsNameOrAddress) {
  EXPECT_EQ(search(), "name at 10.0.0.3:6443");
  config.node_name = "other";
  EXPECT_EQ(search(), "nothing");
  membership.list[0].api_address = "10.0.0.2:6443";
  EXPECT_EQ(search(), "address at 10.0.0.3:6443");
  membership.list[0].api_address = "10.0.0.20:6443";
  EXPECT_EQ(search(), "nothing");
}

TEST_F(ClusterSearchTest, OnlyTheWholeTokenProvesAnAnswer) {
  config.token = "abcdef.0123456789abcdef";
  EXPECT_EQ(search(), "name proven at 10.0.0.3:6443");
  config.token = "abcdef.0000000000000000";
  EXPECT_EQ(search(), "name at 10.0.0.3:6443");
  config.node_name = "other";
  EXPECT_EQ(search(), "nothing");
  config.token = "abcdef.0123456789abcdef";
  EXPECT_EQ(search(), "token proven at 10.0.0.3:6443");
}

TEST_F(ClusterSearchTest, ANamesakeThatRunsIsNotMissing) {
  answering = {2, 1};
  EXPECT_EQ(search(), "nothing");
  config.token = "abcdef.0123456789abcdef";
  EXPECT_EQ(search(), "token proven at 10.0.0.3:6443");
}

TEST_F(ClusterSearchTest, TheOwnClusterCountsOnlyWithItsKeyAndAnotherLeader) {
  EXPECT_EQ(search({77, 1, "key"}), "grown proven at 10.0.0.3:6443");
  EXPECT_EQ(search({77, 1, "another key"}), "nothing");
  for (const raft::NodeId leader : {raft::kNobody, raft::NodeId{1}}) {
    membership.now.leader = leader;
    EXPECT_EQ(search({77, 1, "key"}), "nothing");
  }
}

}  // namespace
}  // namespace coracle::cluster
