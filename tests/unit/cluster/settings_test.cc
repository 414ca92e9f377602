// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/settings/settings.h"

#include <gtest/gtest.h>

namespace coracle::cluster {
namespace {

// Each server states its options twice, which must change nothing more. Returns the settings.
std::string start_servers(SettingsRecord& record, const std::map<std::string, SettingValues>& all) {
  std::vector<std::string> members;
  members.reserve(all.size());
  for (const auto& [name, given] : all)
    members.push_back(name);
  for (const auto& [name, given] : all)
    record = with_options(record, given, name, members);
  for (const auto& [name, given] : all)
    EXPECT_EQ(with_options(record, given, name, members), record);
  json::Tree tree;
  EXPECT_EQ(read_settings_record(*tree.parse(record.text())), record);
  return settings_text(record.values);
}

SettingValues vip(const char* address) {
  return {{"api-vip", {address}}};
}

TEST(Settings, TheDefaultOfANewClusterYieldsToAnyOption) {
  const SettingValues founding{{kClusterBackupInterval, {kDefaultSetting}}};
  SettingsRecord record;
  EXPECT_EQ(start_servers(record, {{"a", founding}}), "");
  EXPECT_EQ(record.values, founding);
  EXPECT_EQ(start_servers(record, {{"a", founding}, {"b", {{kClusterBackupInterval, {"1h"}}}}}),
            "cluster-backup-interval=1h");
  EXPECT_EQ(start_servers(record, {{"a", founding}}), "cluster-backup-interval=1h");
}

TEST(Settings, FollowAChangeOfAnOptionAndNothingElse) {
  SettingsRecord record;
  EXPECT_EQ(start_servers(record, {{"a", {}}, {"b", {}}}), "");
  EXPECT_EQ(record, SettingsRecord());
  EXPECT_EQ(start_servers(record, {{"a", vip("1")}, {"b", vip("2")}}), "api-vip=1");
  EXPECT_EQ(start_servers(record, {{"a", vip("1")}, {"b", vip("2")}, {"c", vip("3")}}),
            "api-vip=1");
  EXPECT_EQ(start_servers(record, {{"a", vip("1")}, {"b", vip("4")}, {"c", {}}}), "api-vip=4");
  EXPECT_EQ(start_servers(record, {{"a", {}}, {"b", {}}, {"c", {}}}), "api-vip=4");
  EXPECT_EQ(start_servers(record, {{"a", {}}, {"b", {}}, {"c", {{"api-vip", {}}}}}), "api-vip=");
  EXPECT_EQ(start_servers(record, {{"restored", vip("5")}}), "api-vip=5");
}

TEST(Settings, ReplaceOptionsAndNameThoseThatDiffer) {
  Config config;
  config.api_vip = "192.0.2.9";
  config.load_balancer_pool = {"192.0.2.100"};
  config.given = {"api-vip", "vxlan-port"};
  const SettingValues stored = {{"api-vip", {}},
                                {"load-balancer-pool", {"192.0.2.200", "192.0.2.201"}},
                                {"vxlan-port", {"4789"}},
                                {"crun", {"/bin/false"}}};
  const Config used = *with_settings(config, stored);
  EXPECT_EQ(used.load_balancer_pool, stored.at("load-balancer-pool"));
  EXPECT_EQ(used.vxlan_port, 0);
  EXPECT_EQ(used.crun, "");
  EXPECT_EQ(ignored_options(given_settings(config), used),
            "this device has api-vip=192.0.2.9, but uses the cluster's api-vip=; remove or correct "
            "its option");
}

}  // namespace
}  // namespace coracle::cluster
