// SPDX-License-Identifier: GPL-2.0-or-later
// Keys and certificates on disk, of servers and of agents.
#include "cluster/identity.h"

#include <gtest/gtest.h>

#include "base/log.h"
#include "cluster/agent_identity.h"
#include "port/sim/world.h"

namespace coracle::cluster {
namespace {

struct IdentityTest : ::testing::Test {
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
  }
  Identity load() {
    const IdentityOptions options{"/pki", {"kubernetes"}, {}, seconds(1000)};
    auto identity = load_or_make_identity(options, disk, random, now);
    EXPECT_TRUE(identity) << identity.error().message;
    return std::move(*identity);
  }

  Wall now = Wall{} + seconds(2'000'000'000);
  port_sim::World world{4};
  port::Disk& disk = world.machine().disk();
  port::Random& random = world.machine().random();
};

TEST_F(IdentityTest, IsKept) {
  const Identity first = load();
  const Identity second = load();
  EXPECT_EQ(first.server.certificate_pem, second.server.certificate_pem);
  EXPECT_EQ(first.ca_pem, second.ca_pem);
}

TEST_F(IdentityTest, AKeyWithoutItsCertificateIsMadeAnew) {
  const Identity first = load();
  ASSERT_TRUE(disk.replace_file("/pki/server.key", *pki::make_key(random), 0600));
  const Identity second = load();
  EXPECT_NE(first.server.certificate_pem, second.server.certificate_pem);
  EXPECT_EQ(*pki::public_key_pem(second.server.key_pem, random),
            *pki::certificate_public_key(second.server.certificate_pem));
}

TEST_F(IdentityTest, AFullDiskStopsNoRenewal) {
  const Identity first = load();
  world.machine().disk().faults().capacity = 0;
  now = now + seconds(700);
  const Identity second = load();
  const auto until = [](const Identity& identity) {
    return pki::read_certificate(identity.server.certificate_pem)->not_after;
  };
  EXPECT_GT(until(second), until(first));
}

TEST_F(IdentityTest, ADamagedSharedKeyIsNamedAndNeverReplaced) {
  load();
  const IdentityOptions options{"/pki", {"kubernetes"}, {}, seconds(1000), Creation::kNothing};
  for (const std::string name :
       {"ca.crt", "ca.key", "peer-ca.crt", "peer-ca.key", "service-account.key"}) {
    const std::string path = "/pki/" + name;
    const std::string whole = *disk.read_file(path);
    const auto changed = [&](size_t at) {
      std::string text = whole;
      text[at] = text[at] == 'A' ? 'B' : 'A';
      return text;
    };
    for (const std::string& text :
         {std::string(), whole.substr(0, 100), changed(50), changed(150), std::string("missing")}) {
      ASSERT_TRUE(text == "missing" ? disk.remove(path) : disk.replace_file(path, text, 0600));
      const Result<Identity> identity = load_or_make_identity(options, disk, random, now);
      ASSERT_FALSE(identity) << path << "\n" << text;
      EXPECT_TRUE(identity.error().message.starts_with(path)) << identity.error().message;
    }
    ASSERT_TRUE(disk.replace_file(path, whole, 0600));
  }
}

TEST_F(IdentityTest, ACertificateOfAnotherCaIsIssuedAgain) {
  load();
  ASSERT_TRUE(disk.remove("/pki/ca.crt"));
  const Identity second = load();
  EXPECT_TRUE(pki::check_issued_by(second.server.certificate_pem, second.ca_pem));
}

TEST(AgentIdentity, TakesAnAnswerWholeOrNotAtAll) {
  AgentIdentity identity;
  identity.authority_pem = "old authority";
  identity.own.certificate_pem = "old certificate";
  json::Tree tree;
  const json::Node answer = *tree.parse(R"({"authority":"new","certificate":"new"})");
  EXPECT_FALSE(take_join_answer(identity, answer));
  EXPECT_EQ(identity.authority_pem, "old authority");
  EXPECT_EQ(identity.own.certificate_pem, "old certificate");
}

TEST(AgentIdentity, ARenewalForgetsNoServer) {
  AgentIdentity identity;
  identity.servers = {{"192.0.2.1", 6443}, {"192.0.2.2", 6443}};
  json::Tree tree;
  const json::Node answer = *tree.parse(
      R"({"authority":"a","certificate":"c","clusterCidr":"10.42.0.0/16",
          "serviceCidr":"10.43.0.0/16","clusterDns":"10.43.0.10","clusterDomain":"cluster.local",
          "servers":["https://192.0.2.2:6443"]})");
  ASSERT_TRUE(take_join_answer(identity, answer));
  EXPECT_EQ(identity.own.certificate_pem, "c");
  EXPECT_EQ(identity.servers.size(), 2u);
}

}  // namespace
}  // namespace coracle::cluster
