// SPDX-License-Identifier: GPL-2.0-or-later
// What only IPv6 has: routers that announce themselves, addresses that come and go, and machines
// where it is switched off.
#include <cerrno>

#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <sys/mount.h>
#include <sys/socket.h>

#include "port/linux/netlink/links.h"
#include "port/linux/netlink/namespace.h"
#include "port/linux/netlink/sysctl.h"
#include "tests/unit/port_linux/host.h"

namespace coracle::port_linux {
namespace {

class Ip6LinksTest : public HostTest {
 protected:
  // Sends from `pod` to all its neighbours that it is their router, for so long; and a prefix.
  static void announce_router(pid_t pod, uint16_t seconds) {
    const std::string has_own_address =
        inside(pod, "ip -6 addr show dev eth0 scope link -tentative | grep -q fe80");
    for (int i = 0; i < 40 && !run_shell(has_own_address); i++)
      ::usleep(100'000);
    auto visit = NetworkVisit::enter(pod);
    ASSERT_TRUE(visit);
    struct {
      nd_router_advert head{};
      nd_opt_prefix_info prefix{};
    } message;
    message.head.nd_ra_type = ND_ROUTER_ADVERT;
    message.head.nd_ra_router_lifetime = htons(seconds);
    message.prefix.nd_opt_pi_type = ND_OPT_PREFIX_INFORMATION;
    message.prefix.nd_opt_pi_len = sizeof message.prefix / 8;
    message.prefix.nd_opt_pi_prefix_len = 64;
    message.prefix.nd_opt_pi_flags_reserved = ND_OPT_PI_FLAG_ONLINK | ND_OPT_PI_FLAG_AUTO;
    message.prefix.nd_opt_pi_valid_time = message.prefix.nd_opt_pi_preferred_time = htonl(3600);
    message.prefix.nd_opt_pi_prefix.s6_addr[0] = 0xfd;
    message.prefix.nd_opt_pi_prefix.s6_addr[1] = 0xee;
    const Fd fd(::socket(AF_INET6, SOCK_RAW, IPPROTO_ICMPV6));
    const int hops = 255;
    ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof hops);
    sockaddr_in6 all{};
    all.sin6_family = AF_INET6;
    all.sin6_addr.s6_addr[0] = 0xff;
    all.sin6_addr.s6_addr[1] = 0x02;
    all.sin6_addr.s6_addr[15] = 1;
    all.sin6_scope_id = ::if_nametoindex("eth0");
    EXPECT_EQ(::sendto(fd.get(), &message, sizeof message, 0, reinterpret_cast<sockaddr*>(&all),
                       sizeof all),
              static_cast<ssize_t>(sizeof message));
  }
  // Addresses are good at once: nobody is asked whether they are taken.
  pid_t new_hasty_pod() {
    const pid_t pod = new_pod();
    const auto visit = NetworkVisit::enter(pod);
    EXPECT_TRUE(set_sysctl("ipv6/conf/default/accept_dad", "0"));
    return pod;
  }
  port::PodLink both(pid_t pod, const char* name, const std::string& host) {
    return {port::network_namespace_of(pod),
            name,
            "cni-test",
            {{*parse_cidr("10.42.0." + host + "/24"), *parse_ip("10.42.0.1")},
             {*parse_cidr("fd42::" + host + "/64"), *parse_ip("fd42::1")}}};
  }
  std::vector<std::string> addresses() {
    std::vector<std::string> texts;
    const auto found = links_.addresses();
    for (const port::HostAddress& each : *found)
      texts.push_back(each.link + " " + each.address.text());
    return texts;
  }
  const std::vector<Cidr> bridge_{*parse_cidr("10.42.0.1/24"), *parse_cidr("fd42::1/64")};
  RouteLinks links_;
};

TEST_F(Ip6LinksTest, PodsSpeakBothFromTheFirstMoment) {
  ASSERT_TRUE(links_.ensure_bridge("cni-test", bridge_));
  const pid_t a = new_pod();
  const pid_t b = new_pod();
  ASSERT_TRUE(links_.connect_pod(both(a, "cor-a", "5")));
  ASSERT_TRUE(links_.connect_pod(both(b, "cor-b", "6")));
  for (const char* address : {"10.42.0.6", "fd42::6"})
    EXPECT_TRUE(run_shell(inside(a, ping_once(address)))) << address;
}

TEST_F(Ip6LinksTest, NodeGoesOnListeningToItsRouter) {
  const pid_t router = new_hasty_pod();
  ASSERT_TRUE(set_sysctl("ipv6/conf/default/accept_dad", "0"));
  ASSERT_TRUE(
      run_shell("ip link add up0 type veth peer name eth0 netns " + std::to_string(router)));
  ASSERT_TRUE(run_shell("ip link set up0 up"));
  ASSERT_TRUE(run_shell(inside(router, "ip link set eth0 up")));
  announce_router(router, 1800);
  ASSERT_TRUE(run_shell("ip -6 route | grep -q '^default .* dev up0'"));
  ASSERT_TRUE(links_.ensure_bridge("cni-test", bridge_));
  EXPECT_EQ(*read_sysctl("ipv6/conf/all/forwarding"), "1");
  EXPECT_TRUE(run_shell("ip -6 route | grep -q '^default .* dev up0'"));
  announce_router(router, 0);
  EXPECT_FALSE(run_shell("ip -6 route | grep -q '^default'")) << "hears that it is none any more";
  ASSERT_TRUE(links_.ensure_bridge("cni-test", bridge_));
  announce_router(router, 1800);
  EXPECT_TRUE(run_shell("ip -6 route | grep -q '^default .* dev up0'"));
}

TEST_F(Ip6LinksTest, NobodyTakesAPodForARouter) {
  for (const size_t families : {1, 2}) {
    ASSERT_TRUE(links_.ensure_bridge("cni-test", {bridge_.begin(), bridge_.begin() + families}));
    EXPECT_EQ(*read_sysctl("ipv6/conf/all/forwarding"), families == 1 ? "0" : "1");
    const pid_t a = new_pod();
    const pid_t b = new_hasty_pod();
    port::PodLink honest = both(a, "cor-a", "5");
    port::PodLink rogue = both(b, "cor-b", "6");
    honest.addresses.resize(families);
    rogue.addresses.resize(families);
    ASSERT_TRUE(links_.connect_pod(honest));
    ASSERT_TRUE(links_.connect_pod(rogue));
    announce_router(b, 1800);
    EXPECT_FALSE(run_shell("ip -6 route | grep -q '^default'"));
    EXPECT_FALSE(run_shell("ip -6 addr | grep -q fdee"));
    EXPECT_FALSE(run_shell(inside(a, "ip -6 route | grep -q 'default via fe80'")));
    EXPECT_FALSE(run_shell(inside(a, "ip -6 addr | grep -q fdee")));
  }
}

TEST_F(Ip6LinksTest, AddressesComeInTheOrderOfTheirUse) {
  for (const char* command :
       {"ip link add v0 type veth peer name v1", "ip link set v0 up", "ip link set v1 up",
        "ip addr add 172.30.0.1/24 dev v0", "ip addr add 172.31.0.1/24 dev v1",
        "ip route add default via 172.31.0.254 dev v1", "ip addr add fd30::1/64 dev v0 nodad",
        "ip addr add fd31::1/64 dev v1 nodad", "ip route add default via fd30::fe dev v0",
        "ip addr add fd30::2/64 dev v0 preferred_lft 0 nodad", "ip addr add fd30::3/64 dev v0"})
    ASSERT_TRUE(run_shell(command)) << command;
  EXPECT_EQ(addresses(),
            (std::vector<std::string>{"v1 172.31.0.1/24", "v0 172.30.0.1/24", "lo 127.0.0.1/8",
                                      "v0 fd30::1/64", "v1 fd31::1/64"}))
      << "one is deprecated, one not yet known to be free";
}

TEST_F(Ip6LinksTest, SwitchedOffElsewhereItWorksForPods) {
  ASSERT_TRUE(set_sysctl("ipv6/conf/all/disable_ipv6", "1"));
  ASSERT_TRUE(links_.ensure_bridge("cni-test", bridge_));
  const pid_t pod = new_pod();
  ASSERT_TRUE(links_.connect_pod(both(pod, "cor-a", "5")));
  EXPECT_TRUE(run_shell(inside(pod, ping_once("fd42::1"))));
}

// A child plays the kernel without IPv6: it sees none of its switches.
TEST_F(Ip6LinksTest, KernelWithoutItServesIPv4) {
  const pid_t child = ::fork();
  if (child == 0) {
    bool good =
        ::unshare(CLONE_NEWNS) == 0 && ::mount("", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0;
    good = good && (::mount("none", "/proc/sys/net/ipv6", "tmpfs", 0, nullptr) == 0 ||
                    errno == ENOENT);  // it has none
    good = good && links_.ensure_bridge("cni-test", {bridge_[0]});
    good = good && links_.remove_link("cni-test");
    const Result<> made = links_.ensure_bridge("cni-test", bridge_);
    good = good && !made && made.error().message.starts_with("IPv6: ");
    ::_exit(good ? 0 : 1);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
  EXPECT_TRUE(run_shell("ip addr show dev cni-test | grep -q 10.42.0.1"));
  EXPECT_EQ(*read_sysctl("ipv4/conf/cni-test/forwarding"), "1");
}

}  // namespace
}  // namespace coracle::port_linux
