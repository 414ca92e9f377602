// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/beacon.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "pki/certificate.h"
#include "port/sim/world.h"

namespace coracle::cluster {
namespace {

// A link so small that its broadcast address is that of the machine 10.0.0.3.
struct SmallLink final : port::Links {
  Result<> ensure_bridge(const std::string&, const std::vector<Cidr>&) override { return {}; }
  Result<> connect_pod(const port::PodLink&) override { return {}; }
  Result<> remove_link(const std::string&) override { return {}; }
  Result<std::vector<std::string>> links_with_prefix(const std::string&) override {
    return std::vector<std::string>();
  }
  Result<> ensure_route(const Cidr&, const std::string&) override { return {}; }
  Result<> ensure_route_via(const Cidr&, const Ip&) override { return {}; }
  Result<std::vector<Cidr>> routes_via_gateways() override { return std::vector<Cidr>(); }
  Result<> remove_route(const Cidr&) override { return {}; }
  Result<std::vector<port::HostAddress>> addresses() override {
    return std::vector<port::HostAddress>{{"eth0", *parse_cidr("10.0.0.2/30")->cidr4()}};
  }
};

struct Finds {
  void on_found(uint64_t member, const port::Endpoint& server) {
    text += join({std::to_string(member), "@", server.host, ":", std::to_string(server.port), " "});
  }
  std::string text;
};

struct BeaconTest : ::testing::Test {
  pki::KeyAndCertificate authority() {
    pki::CertificateOptions options;
    options.common_name = "ca";
    options.usage = pki::Usage::kAuthority;
    options.not_after = Wall{} + minutes(60);
    return *pki::self_signed(options, world.machine("a").random());
  }
  std::unique_ptr<Beacon> open(const std::string& at, const BeaconOptions& options, Finds& finds) {
    auto opened =
        Beacon::open(options, world.machine(at).datagrams(), links, {&finds, &Finds::on_found});
    return std::move(*opened);
  }
  // What an agent with `pem` finds where member 7 has `own`.
  std::string found(const std::string& pem, const std::string& own) {
    world.machine("a");
    Finds by_agent;
    Finds by_server;
    const auto agent = open("b", {pem, 0, 0, 0}, by_agent);
    const auto server = open("c", {own, 7, 6444, 6443}, by_server);
    agent->call();
    world.run_for(seconds(1));
    EXPECT_EQ(by_server.text, "") << "an agent is nobody to call";
    return by_agent.text;
  }
  port_sim::World world{5};
  SmallLink links;
};

TEST_F(BeaconTest, ServersOfTheSameClusterAnswer) {
  const pki::KeyAndCertificate own = authority();
  EXPECT_EQ(found(own.certificate_pem, own.certificate_pem), "7@10.0.0.3:6443 ");
  EXPECT_EQ(found(authority().certificate_pem, own.certificate_pem), "");
}

TEST_F(BeaconTest, ARenewedAuthorityIsTheSameCluster) {
  const pki::KeyAndCertificate old = authority();
  pki::CertificateOptions options;
  options.common_name = "ca";
  options.usage = pki::Usage::kAuthority;
  options.not_after = Wall{} + minutes(600);
  port::Random& random = world.machine("a").random();
  const std::string key = *pki::public_key_pem(old.key_pem, random);
  const std::string renewed = *pki::certify(options, key, old, random);
  EXPECT_EQ(found(old.certificate_pem, renewed), "7@10.0.0.3:6443 ");
}

}  // namespace
}  // namespace coracle::cluster
