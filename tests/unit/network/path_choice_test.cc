// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/links/path_choice.h"

#include <gtest/gtest.h>

#include "network/node/wireguard/pod_encryption.h"

namespace coracle::node {
namespace {

class PathChoiceTest : public ::testing::Test {
 protected:
  using Role = api::EncryptionRole;
  static ClusterNode node(char number, const char* address, Role role) {
    return {"gw",
            *parse_networks("10.42." + std::to_string(int{number}) + ".0/24"),
            parse_ip(address),
            {},
            {},
            false,
            role,
            api::WireGuardRecord{{number}, 51820}};
  }
  PathKind kind() const { return choose_path(inputs_, peer_).kind; }

  ClusterNode self_ = node(1, "192.0.2.1", Role::kPeer);
  ClusterNode peer_ = node(2, "198.51.100.2", Role::kPeer);
  ClusterNode relay_ = node(3, "192.0.2.3", Role::kRelay);
  Networks cluster_ = *parse_networks("10.42.0.0/16");
  port::NetworkState host_{
      {{"eth0", "", true, false, false, 1500, {*parse_cidr("192.0.2.1/24")}, true, true}},
      {{*parse_cidr("0.0.0.0/0"), "eth0", parse_ip("192.0.2.254")}}};
  std::vector<Ip> addresses_ = {*parse_ip("192.0.2.1")};
  TunnelOptions vxlan_{"coracle0", 8472, 0, {addresses_[0], self_.pods}};
  PathInputs inputs_{self_, cluster_, host_, addresses_, vxlan_, &relay_};
};

TEST_F(PathChoiceTest, TakesEachOfTheFourKinds) {
  EXPECT_EQ(kind(), PathKind::kWireGuard);
  self_.is_behind_nat = true;
  EXPECT_EQ(kind(), PathKind::kRelay);
  EXPECT_EQ(choose_path(inputs_, relay_).kind, PathKind::kWireGuard);
  self_.is_behind_nat = false;
  peer_.role = Role::kNone;
  EXPECT_EQ(kind(), PathKind::kVxlan);
  peer_.address4 = parse_ip("192.0.2.2");
  EXPECT_EQ(kind(), PathKind::kRoute);
}

TEST_F(PathChoiceTest, NeverFallsBackToClearText) {
  host_.routes.push_back({peer_.pods.primary(), "eth0", parse_ip("192.0.2.254")});
  EXPECT_EQ(kind(), PathKind::kNone);
  host_.routes.pop_back();
  peer_.record.reset();
  EXPECT_EQ(kind(), PathKind::kNone);
  peer_.role = Role::kRevoked;
  self_.role = Role::kNone;
  EXPECT_EQ(kind(), PathKind::kNone);
}

TEST_F(PathChoiceTest, LeavesOutACopiedKeyAndAnEndpointInsideTheTunnel) {
  self_.is_behind_nat = true;
  relay_.record = self_.record;
  peer_.external = {*parse_ip("10.42.2.9")};
  const std::vector<MeshNode> peers =
      mesh_peers(inputs_, {choose_path(inputs_, peer_), choose_path(inputs_, relay_)});
  ASSERT_EQ(peers.size(), 1u);
  EXPECT_EQ(peers[0].first_relay, kDirect);
  EXPECT_EQ(peers[0].endpoints, (std::vector<port::UdpAddress>{{*peer_.address4, 51820}}));
}

}  // namespace
}  // namespace coracle::node
