// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/packet_filter.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <map>

#include "port/linux/netlink/sysctl.h"
#include "port/linux/nft/conntrack.h"
#include "port/linux/nft/slots.h"
#include "tests/unit/port_linux/nft/packet_filter_fixture.h"

namespace coracle::port_linux {
namespace {

INSTANTIATE_TEST_SUITE_P(Of, PacketFilterTest, ::testing::Values(4, 6), family_name);

// No packet of IPv6 leaves a node with an address of loopback.
class LoopbackTest : public PacketFilterTest {};
INSTANTIATE_TEST_SUITE_P(Of, LoopbackTest, ::testing::Values(4), family_name);

TEST(Flows, UseUpAShareOfTheMemory) {
  EXPECT_EQ(flows_for(512 << 20), 52'428u);
  EXPECT_EQ(flows_for(uint64_t{8} << 30), 131'072u);
}

TEST_P(PacketFilterTest, SpreadsConnectionsOverBackendsAndKeepsTheClientsAddress) {
  apply({service("10.43.0.1", {1, 2})});
  std::map<int, int> hits;
  for (int i = 0; i < 100; i++)
    hits[reach(0, "10.43.0.1", 80)]++;
  EXPECT_EQ(hits[1] + hits[2], 100);
  EXPECT_GT(hits[1], 25);
  EXPECT_GT(hits[2], 25);
  Fd fd = socket_in(0, SOCK_STREAM);
  ASSERT_EQ(connect(fd, "10.43.0.1", 80), 0);
  Ip from;
  EXPECT_GT(accepted(&from), 0);
  EXPECT_EQ(from, addresses_[0]);
}

TEST_P(PacketFilterTest, UpdatesChangeOnlyTheirServices) {
  apply({service("10.43.0.1", {1}), service("10.43.0.2", {1}), service("10.43.0.4", {1})});
  const VirtualService changed = service("10.43.0.1", {0, 2});
  const VirtualService added = service("10.43.0.3", {2});
  ASSERT_TRUE(filter_.update({six(), {changed.at, service("10.43.0.2", {}).at}, {added, changed}}));
  for (int i = 0; i < 20; i++)
    EXPECT_EQ(reach(1, "10.43.0.1", 80) % 2, 0);
  EXPECT_LT(reach(0, "10.43.0.2", 80), 0);
  EXPECT_EQ(reach(0, "10.43.0.3", 80), 2);
  EXPECT_EQ(reach(0, "10.43.0.4", 80), 1);
  VirtualService restricted = added;
  restricted.sources.emplace();
  EXPECT_FALSE(filter_.update({six(), {}, {added}}));
  EXPECT_FALSE(filter_.update({six(), {added.at}, {restricted}}));
  EXPECT_FALSE(filter_.update({six(), {}, {service("0.0.0.0", {1})}}));
  apply({service("10.43.0.2", {2})});
  EXPECT_EQ(reach(0, "10.43.0.2", 80), 2);
  EXPECT_LT(reach(0, "10.43.0.3", 80), 0);
}

TEST_P(PacketFilterTest, AnAddedRangeCountsAsTheServiceRange) {
  ruleset_.added_cidrs = {cidr("10.44.0.0/24")};
  apply({service("10.44.0.1", {1})});
  EXPECT_EQ(reach(0, "10.44.0.1", 80), 1);
  ASSERT_TRUE(links_.ensure_route(ruleset_.added_cidrs[0], "cni-test"));
  EXPECT_EQ(reach(0, "10.44.0.1", 81), -ECONNREFUSED);
}

TEST_P(PacketFilterTest, ConnectionsGetKubeProxysTimeoutsUnlessTheHostChoseOthers) {
  const std::string established = "netfilter/nf_conntrack_tcp_timeout_established";
  const std::string close_wait = "netfilter/nf_conntrack_tcp_timeout_close_wait";
  ASSERT_TRUE(set_sysctl(established, "432000") && set_sysctl(close_wait, "60"));
  apply({service("10.43.0.1", {1})});
  EXPECT_EQ(*read_sysctl(established) + " " + *read_sysctl(close_wait), "86400 3600");
  ASSERT_TRUE(set_sysctl(established, "600") && set_sysctl(close_wait, "60"));
  ASSERT_TRUE(NftPacketFilter().apply(ruleset_));
  EXPECT_EQ(*read_sysctl(established) + " " + *read_sysctl(close_wait), "600 3600");
}

TEST_P(PacketFilterTest, HostWithoutDefaultRouteReachesAService) {
  apply({service("10.43.0.1", {1})});
  EXPECT_EQ(reach(-1, "10.43.0.1", 80), 1);
}

TEST_P(PacketFilterTest, PodReachesItselfThroughItsService) {
  apply({service("10.43.0.1", {1})});
  EXPECT_EQ(reach(1, "10.43.0.1", 80), 1);
}

TEST_P(PacketFilterTest, AnswersThatBelongToNoConnectionAreNotHeard) {
  apply({service("10.43.0.1", {1})});
  const Fd server = socket_in(1, SOCK_RAW, IPPROTO_TCP);
  constexpr std::string_view kSynAck("\x1f\x90\x0f\xa0\0\0\0\0\0\0\0\0\x50\x12\0\0\0\0\0\0", 20);
  for (const int client : {-1, 0}) {
    const Fd ear = socket_in(client, SOCK_RAW, IPPROTO_TCP);
    Peer to(client < 0 ? ip("10.42.0.1") : addresses_[0]);
    ASSERT_EQ(::sendto(server.get(), kSynAck.data(), kSynAck.size(), 0, to.get(), to.size), 20);
    EXPECT_FALSE(readable(ear, 300)) << client;
  }
}

// The kernel of a machine need not speak it itself.
TEST_P(PacketFilterTest, SctpIsLedToBackends) {
  apply({service("10.43.0.1", {1}, Transport::kSctp)});
  std::array<uint32_t, 8> init{0x0fa0'0050, 0, 0, 0x0100'0014, 1, 65'536, 0x0001'0001, 1};
  for (uint32_t& word : init)
    word = htonl(word);
  const std::string_view packet(reinterpret_cast<const char*>(init.data()), sizeof init);
  init[2] = crc32c(packet);
  const Fd client = socket_in(0, SOCK_RAW, IPPROTO_SCTP);
  const Fd server = socket_in(1, SOCK_RAW, IPPROTO_SCTP);
  Peer to(ip("10.43.0.1"));
  ASSERT_EQ(::sendto(client.get(), packet.data(), packet.size(), 0, to.get(), to.size), 32);
  EXPECT_TRUE(readable(server, 1000));
}

TEST_P(PacketFilterTest, ServiceWithoutBackendsIsRefusedAtOnce) {
  apply({service("10.43.0.1", {}), service("10.43.0.1", {}, Transport::kUdp)});
  EXPECT_EQ(reach(0, "10.43.0.1", 80), -ECONNREFUSED);
  EXPECT_EQ(reach(-1, "10.43.0.1", 80), -ECONNREFUSED);
  Fd fd = socket_in(0, SOCK_DGRAM);
  ASSERT_EQ(connect(fd, "10.43.0.1", 80), 0);
  ASSERT_EQ(::send(fd.get(), "x", 1, 0), 1);
  EXPECT_TRUE(readable(fd, 1000));
  char byte;
  EXPECT_LT(::recv(fd.get(), &byte, 1, 0), 0);
  EXPECT_EQ(errno, ECONNREFUSED);
  apply({service("10.43.0.1", {1})});
  EXPECT_EQ(reach(0, "10.43.0.1", 80), 1);
  apply({service("10.43.0.1", {})});
  EXPECT_EQ(reach(0, "10.43.0.1", 80), -ECONNREFUSED);
}

TEST_P(PacketFilterTest, ClientWithAffinityStaysWithItsBackend) {
  VirtualService sticky = service("10.43.0.1", {0, 1, 2});
  sticky.affinity_seconds = 10'800;
  apply({sticky});
  for (int client : {-1, 0, 1}) {
    const int first = reach(client, "10.43.0.1", 80);
    EXPECT_GE(first, 0);
    for (int i = 0; i < 10; i++)
      EXPECT_EQ(reach(client, "10.43.0.1", 80), first);
  }
}

TEST_P(PacketFilterTest, AffinityOutlivesOtherBackendsAndTheDaemonButNotItsOwnBackend) {
  const auto sticky = [&](std::vector<int> pods) {
    VirtualService made = service("10.43.0.1", std::move(pods));
    made.affinity_seconds = 10'800;
    return made;
  };
  apply({sticky({0, 1, 2})});
  std::vector<int> chosen;
  for (int client : {-1, 0, 1, 2})
    chosen.push_back(reach(client, "10.43.0.1", 80));
  const auto still = [&] {
    for (int client = -1; client < 3; client++)
      EXPECT_EQ(reach(client, "10.43.0.1", 80), chosen[static_cast<size_t>(client + 1)]);
  };
  std::vector<int> kept{chosen[0]};
  for (int pod : chosen) {
    if (pod != kept[0]) kept.push_back(pod);
  }
  std::sort(kept.begin(), kept.end());
  kept.erase(std::unique(kept.begin(), kept.end()), kept.end());
  apply({sticky(kept), service("10.43.0.2", {1})});
  still();
  NftPacketFilter after_restart;
  ASSERT_TRUE(after_restart.apply(ruleset_));
  still();
  const int gone = chosen[0];
  std::vector<int> others;
  for (int pod = 0; pod < 3; pod++) {
    if (pod != gone) others.push_back(pod);
  }
  apply({sticky(others)});
  const int moved = reach(-1, "10.43.0.1", 80);
  EXPECT_NE(moved, gone);
  EXPECT_GE(moved, 0);
  apply({sticky({0, 1, 2})});
  for (int i = 0; i < 10; i++)
    EXPECT_EQ(reach(-1, "10.43.0.1", 80), moved) << "it does not go back";
  apply({service("10.43.0.1", {moved})});
  EXPECT_FALSE(run("nft list map ip coracle clients | grep -q elements"));
}

TEST_P(PacketFilterTest, AffinityEndsWithItsTimeoutAndIsRenewedByConnections) {
  VirtualService brief = service("10.43.0.1", {0, 1, 2});
  brief.affinity_seconds = 1;
  VirtualService longer = service("10.43.0.2", {0, 1, 2});
  longer.affinity_seconds = 600;
  apply({brief, longer});
  const int first = reach(-1, "10.43.0.1", 80);
  const int lasting = reach(-1, "10.43.0.2", 80);
  for (int i = 0; i < 5; i++) {
    ::usleep(400'000);
    EXPECT_EQ(reach(-1, "10.43.0.1", 80), first) << "renewed";
  }
  EXPECT_TRUE(run("nft list map ip coracle clients | grep -q 10.43.0.1"));
  ::usleep(1'200'000);
  EXPECT_FALSE(run("nft list map ip coracle clients | grep -q 10.43.0.1"));
  EXPECT_EQ(reach(-1, "10.43.0.2", 80), lasting);
}

TEST_P(PacketFilterTest, OnlyServedPortsOfAClusterAddressAreOpen) {
  apply({service("10.43.0.1", {1})});
  EXPECT_EQ(reach(0, "10.43.0.1", 81), -ECONNREFUSED);
  EXPECT_EQ(reach(-1, "10.43.0.1", 81), -ECONNREFUSED);
  VirtualService other = service("10.43.0.1", {2});
  other.at.port = 81;
  apply({service("10.43.0.1", {1}), other});
  EXPECT_EQ(reach(0, "10.43.0.1", 81), 2);
  apply({service("10.43.0.1", {1})});
  EXPECT_EQ(reach(0, "10.43.0.1", 81), -ECONNREFUSED);
  apply({});
  EXPECT_EQ(reach(0, "10.43.0.1", 81), -EHOSTUNREACH);
}

// A machine outside comes to a port of the node, or to an address that is routed to it.
TEST_P(PacketFilterTest, NodePortsAndOutsideAddressesLeadToBackends) {
  const pid_t outside = add_machine_outside();
  ASSERT_TRUE(run(inside(outside, "ip route add 192.0.2.0/24 via 172.30.0.1")));
  VirtualService node_port = service("0.0.0.0", {1});
  node_port.at.port = 30'080;
  node_port.masquerade = true;
  VirtualService local = service("0.0.0.0", {2});
  local.at.port = 30'081;
  VirtualService empty = service("0.0.0.0", {});
  empty.at.port = 30'082;
  VirtualService sticky = service("0.0.0.0", {1, 2});
  sticky.at.port = 30'083;
  sticky.affinity_seconds = 60;
  VirtualService balanced = service("192.0.2.7", {1});
  balanced.masquerade = true;
  apply({node_port, local, empty, sticky, balanced, service("10.43.0.1", {1})});
  ASSERT_TRUE(run("nft list table ip coracle >&2")) << "administrators will look";
  const auto client_seen = [&](uint16_t port, const char* address, int pod) {
    Fd fd = socket_in(3, SOCK_STREAM);
    EXPECT_EQ(connect(fd, address, port), 0) << port;
    Ip from;
    EXPECT_EQ(accepted(&from), pod);
    return from;
  };
  EXPECT_EQ(client_seen(30'080, "172.30.0.1", 1), ip("10.42.0.1")) << "hidden";
  EXPECT_EQ(client_seen(80, "192.0.2.7", 1), ip("10.42.0.1"));
  ASSERT_TRUE(run(inside(outside, "ip route add 10.42.0.0/24 via 172.30.0.1")));
  EXPECT_EQ(reach(3, "172.30.0.1", 30'082), -ECONNREFUSED);
  EXPECT_EQ(reach(3, "172.30.0.1", 30'084), -ECONNREFUSED) << "nobody's";
  const int stuck = reach(3, "172.30.0.1", 30'083);
  for (int i = 0; i < 8; i++)
    EXPECT_EQ(reach(3, "172.30.0.1", 30'083), stuck);
  EXPECT_EQ(client_seen(30'081, "172.30.0.1", 2), ip("172.30.0.9")) << "seen as it is";
  EXPECT_EQ(reach(-1, "172.30.0.1", 30'080), 1);
  EXPECT_EQ(reach(0, "172.30.0.1", 30'080), 1);
  EXPECT_EQ(reach(1, "172.30.0.1", 30'080), 1) << "hairpin";
  EXPECT_EQ(reach(-1, "127.0.0.1", 30'080), -ECONNREFUSED) << "loopback is the node's own";
}

// The pod's own loopback is out of the way, as it would be for one that makes up packets.
TEST_P(LoopbackTest, LoopbackLeadsToPodsAndNoPodGetsThere) {
  VirtualService own = service("127.0.0.1", {1});
  own.at.port = 30'080;
  ruleset_.pod_link = "cni-test";
  apply({own});
  Fd fd = socket_in(-1, SOCK_STREAM);
  ASSERT_EQ(connect(fd, "127.0.0.1", 30'080), 0);
  Ip from;
  EXPECT_EQ(accepted(&from), 1);
  EXPECT_EQ(from, ip("10.42.0.1"));
  const Fd private_one = socket_in(-1, SOCK_DGRAM);
  Peer here(ip("127.0.0.1"), 9090);
  ASSERT_EQ(::bind(private_one.get(), here.get(), here.size), 0);
  const auto is_heard = [&](int client) {
    const Fd sender = socket_in(client, SOCK_DGRAM);
    EXPECT_EQ(connect(sender, "127.0.0.1", 9090), 0);
    EXPECT_EQ(::send(sender.get(), "x", 1, 0), 1);
    char byte;
    return readable(private_one, 300) && ::recv(private_one.get(), &byte, 1, 0) == 1;
  };
  EXPECT_TRUE(is_heard(-1));
  for (const char* command :
       {"ip route flush table local dev lo", "ip route add 127.0.0.1 via 10.42.0.1"})
    ASSERT_TRUE(run(inside(pods_[0], command))) << command;
  EXPECT_FALSE(is_heard(0));
}

TEST_P(PacketFilterTest, ChangesReachNewConnectionsAndLeaveOldOnesAlone) {
  apply({service("10.43.0.1", {1}), service("10.43.0.2", {2})});
  Fd old = socket_in(0, SOCK_STREAM);
  ASSERT_EQ(connect(old, "10.43.0.1", 80), 0);
  Fd server(::accept(servers_[1].get(), nullptr, nullptr));
  apply({service("10.43.0.1", {2})});
  EXPECT_EQ(reach(0, "10.43.0.1", 80), 2);
  EXPECT_EQ(reach(0, "10.43.0.2", 80), -EHOSTUNREACH) << "a Service that is gone";
  NftPacketFilter after_restart;
  ASSERT_TRUE(after_restart.apply(ruleset_));
  ASSERT_EQ(::send(old.get(), "still here", 10, 0), 10);
  char bytes[16];
  ASSERT_TRUE(readable(server, 1000));
  EXPECT_EQ(::recv(server.get(), bytes, sizeof bytes, 0), 10);
}

TEST_P(PacketFilterTest, UdpFlowsLeaveBackendsThatAreGone) {
  const auto udp = [&](std::vector<int> pods) {
    return service("10.43.0.1", std::move(pods), Transport::kUdp);
  };
  Fd fd = socket_in(0, SOCK_DGRAM);  // one socket, so one flow
  const auto send = [&] {
    static_cast<void>(::send(fd.get(), "x", 1, 0));
    return udp_receiver();
  };
  apply({udp({1})});
  ASSERT_EQ(connect(fd, "10.43.0.1", 80), 0);
  EXPECT_EQ(send(), 1);
  EXPECT_EQ(send(), 1);
  apply({udp({2})});
  EXPECT_EQ(send(), 2);
  apply({udp({1, 2})});
  EXPECT_EQ(send(), 2) << "its backend is still there";
  VirtualService draining = udp({1});
  draining.draining = backends({2});
  apply({draining});
  EXPECT_EQ(send(), 2) << "it ends what it began";
  apply({udp({1})});
  EXPECT_EQ(send(), 1);
  apply({udp({2})});
  NftPacketFilter after_restart;
  ASSERT_TRUE(after_restart.apply(ruleset_));
  EXPECT_EQ(send(), 2);
  apply({udp({})});
  EXPECT_EQ(send(), -1);
  apply({udp({1})});
  send();  // takes the error that the refused packet left
  EXPECT_EQ(send(), 1);
  apply({});
  EXPECT_EQ(send(), -1);
}

// A device that sends all the time was there before the pod.
TEST_P(PacketFilterTest, UdpFlowsFollowANodePortThatComesAndGoes) {
  add_machine_outside();
  apply({service("10.43.0.1", {1})});  // flows are tracked
  const Fd device = socket_in(3, SOCK_DGRAM);
  const auto send = [&] {
    Peer node(ip("172.30.0.1"), 30'080);
    EXPECT_EQ(::sendto(device.get(), "x", 1, 0, node.get(), node.size), 1);
    return udp_receiver();
  };
  EXPECT_EQ(send(), -1);
  VirtualService late = service("0.0.0.0", {2}, Transport::kUdp);
  late.at.port = 30'080;
  apply({service("10.43.0.1", {1}), late});
  EXPECT_EQ(send(), 2);
  apply({service("10.43.0.1", {1})});
  EXPECT_EQ(send(), -1) << "nor do they stay when it is gone";
}

TEST_P(PacketFilterTest, ManyBackendsShareTheConnections) {
  VirtualService many = service("10.43.0.1", {1, 2});
  for (uint16_t i = 0; i < 30; i++)  // the same two pods under many ports that lead nowhere else
    many.backends.push_back({addresses_[1], static_cast<uint16_t>(9000 + i)});
  std::sort(many.backends.begin(), many.backends.end());
  apply({many});
  int connected = 0;
  for (int i = 0; i < 200; i++)
    connected += reach(0, "10.43.0.1", 80) > 0;
  EXPECT_GT(connected, 1);
  EXPECT_LT(connected, 60);
  apply({service("10.43.0.1", {1})});
  EXPECT_EQ(reach(0, "10.43.0.1", 80), 1);
}

TEST_P(PacketFilterTest, ThousandBackendsAreAllUsed) {
  VirtualService many = service("10.43.0.1", {});
  for (uint16_t i = 0; i < 1000; i++)
    many.backends.push_back({addresses_[1], static_cast<uint16_t>(9000 + i)});
  apply({many});
  EXPECT_TRUE(
      run("test $(nft list map ip coracle slots | grep -o '10.42.0.3 . [0-9]*' "
          "| sort -u | wc -l) = 1000"));
  apply({service("10.43.0.1", {1})});
  EXPECT_EQ(reach(0, "10.43.0.1", 80), 1);
}

TEST_P(PacketFilterTest, PodsThatLeaveTheNodeAreMasqueraded) {
  add_machine_outside();
  servers_.push_back(listening(3, SOCK_STREAM));
  apply({});
  Fd fd = socket_in(0, SOCK_STREAM);
  ASSERT_EQ(connect(fd, "172.30.0.9", 8080), 0);
  Ip from;
  EXPECT_EQ(accepted(&from), 3);
  EXPECT_EQ(from, ip("172.30.0.1"));
  Fd local = socket_in(0, SOCK_STREAM);
  ASSERT_EQ(connect(local, "10.42.0.3", 8080), 0);
  EXPECT_EQ(accepted(&from), 1);
  EXPECT_EQ(from, addresses_[0]);
}

// The client is a process of its own that goes on connecting while the table is made anew and
// changed. It resets its connections, as the ports of a client that closes them would run out, and
// takes a breath between them, as the servers' queues would; its exit code is the first error.
TEST_P(PacketFilterTest, NoConnectionFailsWhileTheTableChanges) {
  apply({service("10.43.0.1", {1, 2})});
  const pid_t client = ::fork();
  if (client == 0) {
    int failed = 0;
    for (int i = 0; i < 4000 && failed == 0; i++) {
      const Fd fd = socket_in(0, SOCK_STREAM);
      failed = connect(fd, "10.43.0.1", 80, 10'000);
      const linger reset{1, 0};
      ::setsockopt(fd.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
      ::usleep(200);
    }
    ::_exit(failed);
  }
  int status = 0;
  int rounds = 0;
  while (::waitpid(client, &status, WNOHANG) == 0) {
    NftPacketFilter fresh;
    ASSERT_TRUE(fresh.apply(ruleset_));
    ruleset_.services[0].backends = backends({rounds % 2 + 1});
    ASSERT_TRUE(fresh.apply(ruleset_));
    while (accepted() >= 0) {
    }
    rounds++;
  }
  ASSERT_TRUE(WIFEXITED(status));
  EXPECT_EQ(WEXITSTATUS(status), 0) << ::strerror(WEXITSTATUS(status));
  EXPECT_GT(rounds, 2);
}

TEST_P(PacketFilterTest, TableOfAnEarlierDaemonStaysHooked) {
  const std::string handles =
      "nft -a list table ip coracle | grep -E '^(table|\tchain)' | grep -v affinity_ | sort";
  VirtualService sticky = service("10.43.0.3", {1});
  sticky.affinity_seconds = 60;
  apply({service("10.43.0.1", {1}), service("10.43.0.2", {}), sticky});
  ASSERT_TRUE(run(handles + " > /tmp/coracle-handles-$PPID"));
  NftPacketFilter after_restart;
  ruleset_.services = {service("10.43.0.1", {2}), service("10.43.0.4", {1})};
  ASSERT_TRUE(after_restart.apply(ruleset_));
  EXPECT_TRUE(run(handles + " | diff /tmp/coracle-handles-$PPID - >&2"));
  EXPECT_TRUE(run_shell("rm /tmp/coracle-handles-$PPID"));
  EXPECT_TRUE(run("! nft list table ip coracle | grep -q affinity_"));
  EXPECT_EQ(reach(0, "10.43.0.1", 80), 2);
  EXPECT_EQ(reach(0, "10.43.0.2", 80), -EHOSTUNREACH);
  EXPECT_EQ(reach(0, "10.43.0.4", 80), 1);
}

TEST_P(PacketFilterTest, TableOfAnotherShapeIsReplaced) {
  ASSERT_TRUE(run("nft 'add table ip coracle; add set ip coracle refused { type mark; }'"));
  apply({service("10.43.0.1", {1}), service("10.43.0.2", {})});
  EXPECT_EQ(reach(0, "10.43.0.1", 80), 1);
  EXPECT_EQ(reach(0, "10.43.0.2", 80), -ECONNREFUSED);
}

TEST_P(PacketFilterTest, TableThatSomebodyDeletedIsMadeAgain) {
  apply({service("10.43.0.1", {1})});
  ASSERT_TRUE(run("nft delete table ip coracle"));
  apply({service("10.43.0.1", {1}), service("10.43.0.2", {2})});
  EXPECT_EQ(reach(0, "10.43.0.1", 80), 1);
  EXPECT_EQ(reach(0, "10.43.0.2", 80), 2);
}

TEST_P(PacketFilterTest, RemoveLeavesNothing) {
  VirtualService sticky = service("10.43.0.3", {1});
  sticky.affinity_seconds = 60;
  apply({service("10.43.0.1", {1}), service("10.43.0.2", {}), sticky});
  ASSERT_TRUE(run("nft list table ip coracle >/dev/null")) << "administrators will look";
  Ruleset other;  // none of the other family's services
  other.service_cidr = other.pod_cidr = *parse_cidr(six() ? "10.43.0.0/16" : "fd43::/112");
  ASSERT_TRUE(filter_.apply(other));
  EXPECT_TRUE(run_shell("test $(nft list tables | grep -c coracle) = 2"));
  EXPECT_EQ(reach(0, "10.43.0.1", 80), 1);
  ASSERT_TRUE(filter_.remove());
  ASSERT_TRUE(filter_.remove());
  EXPECT_FALSE(run("nft list tables | grep -q coracle"));
}

TEST_P(PacketFilterTest, ThousandServicesLoadAndChange) {
  std::vector<VirtualService> services;
  for (int i = 256; i < 1256; i++) {
    const Ip address = ip(join({"10.43.", std::to_string(i / 256), ".", std::to_string(i % 256)}));
    services.push_back({{address, Transport::kTcp, 80}, backends({1, 2}), 0});
  }
  apply(services);
  EXPECT_EQ(reach(0, "10.43.1.0", 80) > 0, true);
  services[500].backends = backends({1});
  services.pop_back();
  apply(services);
  EXPECT_EQ(reach(0, "10.43.2.244", 80), 1);
  EXPECT_EQ(reach(0, "10.43.4.230", 80) > 0, true);
  EXPECT_EQ(reach(0, "10.43.4.231", 80), -EHOSTUNREACH);
}

// Nine and 17 are the worst numbers for a table of fixed size. The bounds are six standard
// deviations wide; a share of two to one lies beyond them.
TEST_P(PacketFilterTest, EachNumberOfBackendsGetsEqualShares) {
  std::vector<Fd> sinks;
  VirtualService many = service("10.43.0.1", {}, Transport::kUdp);
  for (const size_t count : {size_t{9}, size_t{17}, size_t{3}}) {
    many.backends.clear();
    for (uint16_t i = 0; i < count; i++) {
      many.backends.push_back({addresses_[1], static_cast<uint16_t>(9000 + i)});
      if (i < sinks.size()) continue;
      Peer at(addresses_[1], many.backends.back().port);
      sinks.push_back(socket_in(1, SOCK_DGRAM));
      ASSERT_EQ(::bind(sinks.back().get(), at.get(), at.size), 0);
    }
    many.at.port = static_cast<uint16_t>(count);  // no flow is known from the round before
    apply({many});
    ASSERT_EQ(reach(0, "10.42.0.3", 8080), 1) << "neighbours are resolved";
    std::vector<int> shares(count);
    for (uint16_t flow = 0; flow < 400 * count; flow++) {
      const Fd client = socket_in(0, SOCK_DGRAM);
      Peer from(addresses_[0], static_cast<uint16_t>(10'000 + flow));
      ASSERT_EQ(::bind(client.get(), from.get(), from.size), 0);
      ASSERT_EQ(connect(client, "10.43.0.1", many.at.port), 0);
      ASSERT_EQ(::send(client.get(), "x", 1, 0), 1);
      for (size_t i = 0; flow % 50 == 49 && i < count; i++) {
        for (char byte; ::recv(sinks[i].get(), &byte, 1, 0) == 1;)
          shares[i]++;
      }
    }
    for (const int share : shares)
      EXPECT_NEAR(share, 400, 120) << "of " << count;
  }
}

TEST_P(PacketFilterTest, SourceRangesHoldAtEveryAddressOfTheNode) {
  for (const char* net : {"172.30.0", "172.31.0"})
    add_machine_outside(net);
  const auto is_dropped = [&](int client, const char* address) {
    return connect(socket_in(client, SOCK_STREAM), address, 80, 100) == ETIMEDOUT;
  };
  VirtualService everywhere = service("0.0.0.0", {1});
  everywhere.masquerade = true;
  apply({everywhere});
  EXPECT_EQ(reach(3, "172.30.0.1", 80), 1);
  EXPECT_EQ(reach(4, "172.31.0.1", 80), 1);
  everywhere.sources = {cidr("172.30.0.0/24"), cidr("192.0.2.0/24")};
  apply({everywhere, service("10.43.0.1", {2})});
  ASSERT_TRUE(run("nft list table ip coracle > /dev/null"));
  EXPECT_EQ(reach(3, "172.30.0.1", 80), 1);
  EXPECT_TRUE(is_dropped(4, "172.31.0.1"));
  EXPECT_TRUE(is_dropped(0, "172.30.0.1")) << "a Pod";
  EXPECT_TRUE(is_dropped(-1, "172.31.0.1")) << "the node itself";
  EXPECT_EQ(reach(0, "10.43.0.1", 80), 2) << "the same port of a cluster IP";
  VirtualService exact = service("172.30.0.1", {1});
  exact.sources.emplace();
  apply({everywhere, exact, service("172.31.0.1", {2})});
  EXPECT_TRUE(is_dropped(3, "172.30.0.1")) << "no range of this family";
  ASSERT_TRUE(run(inside(pods_[4], "ip route add 10.42.0.0/24 via 172.31.0.1")));
  const Fd client = socket_in(4, SOCK_STREAM);
  ASSERT_EQ(connect(client, "172.31.0.1", 80), 0) << "another service has this address";
  Ip from;
  EXPECT_EQ(accepted(&from), 2);
  EXPECT_EQ(from, ip("172.31.0.9")) << "and is not masqueraded";
}

TEST_P(PacketFilterTest, AnyChangeByAnotherProgramIsUndone) {
  const std::string listing = "nft list table ip coracle | sort";
  apply({service("10.43.0.1", {1, 2}), service("10.43.0.2", {})});
  const std::string saved = "/tmp/coracle-table-" + std::to_string(::getpid());
  ASSERT_TRUE(run(listing + " > " + saved));
  for (const char* damage :
       {"flush ruleset", "flush table ip coracle", "flush map ip coracle slots",
        "flush chain ip coracle prerouting", "delete element ip coracle cluster_ips { 10.43.0.1 }",
        "add rule ip coracle refuse_forward tcp dport { 80, 8080 } drop",
        "add chain ip coracle refuse_forward { policy drop; }",
        "add table ip coracle { flags dormant; }",
        "add chain ip coracle other { type filter hook forward priority 1; policy drop; }"}) {
    ASSERT_TRUE(run(join({"nft '", damage, "'"}))) << damage;
    apply(ruleset_.services);
    EXPECT_GT(reach(0, "10.43.0.1", 80), 0) << damage;
    EXPECT_TRUE(run(listing + " | diff " + saved + " - >&2")) << damage;
  }
  ASSERT_TRUE(run("nft -a list table ip coracle > " + saved + " && nft add table inet other"));
  apply(ruleset_.services);
  EXPECT_TRUE(run("nft -a list table ip coracle | diff " + saved + " -")) << "another table";
  ::unlink(saved.c_str());
}

TEST_P(PacketFilterTest, AFirewallThatDropsForwardedPacketsIsFound) {
  const std::string head = "table inet fw { chain pass { type filter hook forward priority 0; ";
  const std::string source = six() ? "ip6 saddr " : "ip saddr ";
  for (const std::string& rules : std::vector<std::string>{
           "policy drop;", "policy accept;", "counter reject;", "tcp dport 22 drop;",
           "policy drop; iifname docker0 accept;", "policy drop; counter accept;",
           "policy drop; iifname cni-test accept;", "policy drop; iifname \"cni*\" accept;",
           "policy drop; iifname { eth0, cni-test } accept;",
           "policy drop; " + source + "10.42.0.0/16 accept;",
           "policy drop; " + source + "{ 10.0.0.0/8, 192.0.2.0/24 } accept;",
           "policy drop; " + source + "10.44.0.0/16 accept;"}) {
    ASSERT_TRUE(run("nft 'flush ruleset; " + head + rules + " }; }'")) << rules;
    const std::string found = *links_.find_forward_drop(ruleset_.pod_cidr, "cni-test");
    const int error =
        connect(socket_in(0, SOCK_STREAM), "10.42.0.3", 8080, found.empty() ? 10'000 : 100);
    EXPECT_EQ(found, error == 0 ? "" : "inet fw pass") << rules;
  }
}

}  // namespace
}  // namespace coracle::port_linux
