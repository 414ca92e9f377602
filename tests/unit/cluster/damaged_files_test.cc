// SPDX-License-Identifier: GPL-2.0-or-later
// Damage that leaves a file readable, and who may ask for keys to repair one.
#include <gtest/gtest.h>

#include "base/log.h"
#include "cluster/identity.h"
#include "cluster/join/key_repair.h"
#include "cluster/join/server_join.h"
#include "cluster/member_file.h"
#include "cluster/network_files.h"
#include "pki/token.h"
#include "port/sim/world.h"

namespace coracle::cluster {
namespace {

struct DamagedFiles : ::testing::Test {
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
    ASSERT_TRUE(disk.make_directories("/d/pki"));
  }
  Result<Identity> identity(Creation creation = Creation::kMissing) {
    return load_or_make_identity({"/d/pki", {"kubernetes"}, {}, seconds(1000), creation}, disk,
                                 random, now);
  }
  Result<KeyRequest> ask(const Identity& server, const std::string& key, std::string_view claims) {
    json::Tree tree;
    const std::string proof = *pki::sign_token(claims, key, random);
    tree.make_object().array("proofs").append(std::string_view(proof));
    return read_key_request(tree.root(), server);
  }

  Wall now = Wall{} + seconds(2'000'000'000);
  port_sim::World world{4};
  port::Disk& disk = world.machine().disk();
  port::Random& random = world.machine().random();
};

TEST_F(DamagedFiles, EveryFlippedBitInTheNetworksIsRepaired) {
  Config given;
  given.data_dir = "/d";
  static_cast<ClusterNetworks&>(given) = {"10.1.0.0/16", "10.2.0.0/16", "10.2.0.10", "shop.local"};
  ASSERT_TRUE(save_networks(disk, given));
  const std::string whole = *disk.read_file("/d/networks.json");
  for (size_t bit = 0; bit < whole.size() * 8; ++bit) {
    std::string text = whole;
    text[bit / 8] = static_cast<char>(text[bit / 8] ^ (1 << bit % 8));
    ASSERT_TRUE(disk.write_file("/d/networks.json", text, 0600));
    Config loaded;
    loaded.data_dir = "/d";
    ASSERT_TRUE(repair_networks(disk, "/d"));
    ASSERT_TRUE(load_networks(disk, loaded)) << text;
    ASSERT_EQ(
        loaded.cluster_cidr + loaded.service_cidr + loaded.cluster_dns + loaded.cluster_domain,
        "10.1.0.0/1610.2.0.0/1610.2.0.10shop.local");
  }
}

TEST_F(DamagedFiles, AKeyWithAChangedPaddingBitIsRefused) {
  std::string key = identity()->service_account_key;
  ++key[key.find("==") - 1];  // the same bytes in base64, but another text
  ASSERT_TRUE(disk.replace_file("/d/pki/service-account.key", key, 0600));
  const Result<Identity> loaded = identity(Creation::kNothing);
  ASSERT_FALSE(loaded);
  EXPECT_TRUE(loaded.error().message.starts_with("/d/pki/service-account.key is damaged"));
}

TEST_F(DamagedFiles, AChangedSecretsKeyIsToldFromARotatedOne) {
  const std::string path = std::string("/d") + kSecretsKeyFile;
  const std::string first = std::string(64, 'a') + "\n";
  ASSERT_TRUE(disk.write_file(path, first, 0600));
  const std::string digest = newest_secrets_key_digest(disk, "/d");
  ASSERT_TRUE(disk.write_file(path, std::string(64, 'b') + "\n" + first, 0600));
  EXPECT_TRUE(has_secrets_key(disk, "/d", digest));
  ASSERT_TRUE(disk.write_file(path, "c" + first.substr(1), 0600));
  EXPECT_FALSE(has_secrets_key(disk, "/d", digest));
  ASSERT_TRUE(disk.remove(path));
  EXPECT_FALSE(has_secrets_key(disk, "/d", digest));
}

TEST_F(DamagedFiles, KeysAreSentOnlyForAProofByTheNewestCas) {
  constexpr std::string_view kClaims = R"({"keysFor":"k","cluster":"7","member":"2"})";
  Identity server = *identity();
  EXPECT_TRUE(ask(server, server.ca_key_pem, kClaims));
  EXPECT_TRUE(ask(server, server.peer_authority.key_pem, kClaims));
  EXPECT_FALSE(ask(server, server.admin.key_pem, kClaims));
  EXPECT_FALSE(ask(server, server.service_account_key, kClaims));
  EXPECT_FALSE(ask(server, server.ca_key_pem, R"({"keysAnswer":"x"})"));

  server.rotation = *make_rotation_keys(server.shared(), random, now);
  EXPECT_FALSE(ask(server, server.ca_key_pem, kClaims)) << "a removed server has this key";
  EXPECT_FALSE(ask(server, server.peer_authority.key_pem, kClaims));
  EXPECT_TRUE(ask(server, server.rotation->to.ca.key_pem, kClaims));
}

}  // namespace
}  // namespace coracle::cluster
