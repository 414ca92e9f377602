// SPDX-License-Identifier: GPL-2.0-or-later
// Real packets between pods of one host without a default route. Sockets are made inside the
// namespaces and belong to them for ever, so one thread plays clients and servers.
#pragma once

#include <algorithm>
#include <cerrno>

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include "base/bytes.h"
#include "port/linux/netlink/links.h"
#include "port/linux/netlink/namespace.h"
#include "port/linux/nft/packet_filter.h"
#include "port/linux/socket_address.h"
#include "tests/unit/port_linux/host.h"

namespace coracle::port_linux {

using port::Backend;
using port::Ruleset;
using port::Transport;
using port::VirtualService;

inline bool readable(const Fd& fd, int timeout_ms) {
  pollfd poll_fd{fd.get(), POLLIN, 0};
  return ::poll(&poll_fd, 1, timeout_ms) == 1;
}

// Sockets as they are, whatever their family.
struct Peer {
  explicit Peer(const Ip& address = {}, uint16_t port = 0)
      : bytes(*socket_address({address.text(), port})) {}
  Ip ip() { return *parse_ip(endpoint_of(get()).host); }
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&bytes); }
  sockaddr_storage bytes;
  socklen_t size = sizeof bytes;
};

class PacketFilterTest : public FamilyTest {
 protected:
  void SetUp() override {
    HostTest::SetUp();
    if (IsSkipped()) return;
    ASSERT_TRUE(run_shell("echo 1 > /proc/sys/net/ipv4/ip_forward"));  // see forwarding_test.cc
    ASSERT_TRUE(links_.ensure_bridge("cni-test", {cidr("10.42.0.1/24")}));
    ruleset_.service_cidr = cidr("10.43.0.0/16");
    ruleset_.pod_cidr = cidr("10.42.0.0/16");
    // Where nobody answers, it is told soon. (No route of IPv6 leads to lo.)
    ASSERT_TRUE(links_.ensure_route(ruleset_.service_cidr, six() ? "cni-test" : "lo"));
    if (!six()) return add_pods();
    ASSERT_TRUE(run_shell("echo 50 > /proc/sys/net/ipv6/neigh/cni-test/retrans_time_ms"));
    add_pods();
  }
  void add_pods() {
    for (int i = 0; i < 3; i++)
      add_pod(i);
  }
  void add_pod(int i) {
    const pid_t pod = new_pod();
    const Cidr address = cidr(join({"10.42.0.", std::to_string(i + 2), "/24"}));
    auto connected = links_.connect_pod({port::network_namespace_of(pod),
                                         "cor-" + std::to_string(i),
                                         "cni-test",
                                         {{address, ip("10.42.0.1")}}});
    ASSERT_TRUE(connected) << connected.error().message;
    addresses_.push_back(address.address);
    servers_.push_back(listening(i, SOCK_STREAM));
    udp_servers_.push_back(listening(i, SOCK_DGRAM));
  }
  // 172.30.0.9, a neighbour of the node, which is 172.30.0.1 there; or of another network.
  pid_t add_machine_outside(const std::string& net = "172.30.0") {
    const std::string link = "up" + net;
    const pid_t outside = new_pod();
    const std::string no_checks = "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad";
    if (six()) {
      EXPECT_TRUE(run(no_checks) && run(inside(outside, "sh -c '" + no_checks + "'")));
    }
    for (const std::string& command :
         {"ip link add " + link + " type veth peer name eth0 netns " + std::to_string(outside),
          "ip addr add " + net + ".1/24 dev " + link + " && ip link set " + link + " up",
          inside(outside, "ip addr add " + net + ".9/24 dev eth0"),
          inside(outside, "ip link set eth0 up")})
      EXPECT_TRUE(run(command)) << command;
    return outside;
  }
  Fd socket_in(int pod, int type, int protocol = 0) {  // pod < 0: on the host
    const int family = six() ? AF_INET6 : AF_INET;
    if (pod < 0) return Fd(::socket(family, type | SOCK_NONBLOCK, protocol));
    auto visit = NetworkVisit::enter(pods_[static_cast<size_t>(pod)]);
    EXPECT_TRUE(visit);
    return Fd(::socket(family, type | SOCK_NONBLOCK, protocol));
  }
  Fd listening(int pod, int type) {
    Fd fd = socket_in(pod, type);
    Peer any(ip("0.0.0.0"), 8080);
    EXPECT_EQ(::bind(fd.get(), any.get(), any.size), 0);
    if (type == SOCK_STREAM) {
      EXPECT_EQ(::listen(fd.get(), 1024), 0);
    }
    return fd;
  }
  // 0 when connected, else the error of the connection.
  int connect(const Fd& fd, const char* address, uint16_t port, int timeout_ms = 1500) {
    Peer to(ip(address), port);
    if (::connect(fd.get(), to.get(), to.size) == 0) return 0;
    if (errno != EINPROGRESS) return errno;
    pollfd poll_fd{fd.get(), POLLOUT, 0};
    if (::poll(&poll_fd, 1, timeout_ms) == 0) return ETIMEDOUT;
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(fd.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    return error;
  }
  // Which pod got the connection that was just made, and from whom; -1: none.
  int accepted(Ip* from = nullptr) {
    for (size_t i = 0; i < servers_.size(); i++) {
      Peer peer;
      Fd fd(::accept(servers_[i].get(), peer.get(), &peer.size));
      if (fd.valid() && from != nullptr) *from = peer.ip();
      if (fd.valid()) return static_cast<int>(i);
    }
    return -1;
  }
  int reach(int client, const char* address, uint16_t port) {
    Fd fd = socket_in(client, SOCK_STREAM);
    const int error = connect(fd, address, port);
    return error == 0 ? accepted() : -error;
  }
  int udp_receiver() {
    for (int wait : {0, 20, 200}) {
      for (size_t i = 0; i < udp_servers_.size(); i++) {
        char bytes[16];
        if (readable(udp_servers_[i], i == 0 ? wait : 0) &&
            ::recv(udp_servers_[i].get(), bytes, sizeof bytes, 0) > 0)
          return static_cast<int>(i);
      }
    }
    return -1;
  }
  std::vector<Backend> backends(std::vector<int> pods) {
    std::vector<Backend> list;
    for (int pod : pods)
      list.push_back({addresses_[static_cast<size_t>(pod)], 8080});
    std::sort(list.begin(), list.end());
    return list;
  }
  VirtualService service(const char* address,
                         std::vector<int> pods,
                         Transport transport = Transport::kTcp) {
    return {{ip(address), transport, 80}, backends(std::move(pods)), 0};
  }
  void apply(std::vector<VirtualService> services) {
    std::sort(services.begin(), services.end(),
              [](const VirtualService& a, const VirtualService& b) { return a.at < b.at; });
    ruleset_.services = std::move(services);
    const auto applied = filter_.apply(ruleset_);
    ASSERT_TRUE(applied) << applied.error().message;
  }

  RouteLinks links_;
  NftPacketFilter filter_;
  Ruleset ruleset_;
  std::vector<Ip> addresses_;
  std::vector<Fd> servers_;
  std::vector<Fd> udp_servers_;
};

}  // namespace coracle::port_linux
