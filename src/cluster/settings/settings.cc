// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/settings/settings.h"

#include <algorithm>

#include "api/credential_records.h"
#include "api/network/pod_encryption.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "config/option_source.h"
#include "config/option_values.h"
#include "pki/digest.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kSettings[] = {
    "api-vip",        "certificate-life",  "load-balancer", "load-balancer-pool",
    "max-store-size", "scheduler-profile", "timing",        kVxlanPort};
constexpr std::string_view kLiveSettings[] = {
    kAuthenticationConfig, kClusterBackupInterval, kS3ConfigSecret,
    kBackupRepository,     kBackupKeepLast,        kBackupKeepDaily,
    kBackupKeepWeekly,     kBackupRateLimit,       api::kPodEncryptionSetting};

bool is_default_setting(const std::string& name, const std::vector<std::string>& words) {
  return name == kClusterBackupInterval && words.size() == 1 && words[0] == kDefaultSetting;
}

std::vector<std::string> setting_value(const Config& config, std::string_view name) {
  std::vector<std::string> words = option_values(config, *find_option(name));
  std::erase(words, "");
  return words;
}

void put_settings(json::Node to, const SettingValues& values) {
  for (const auto& [name, words] : values) {
    const json::Node list = to.array(name);
    for (const std::string& word : words)
      list.append(std::string_view(word));
  }
}

SettingValues read_settings(json::Node from) {
  SettingValues values;
  for (const json::Node list : from) {
    std::vector<std::string>& words = values[std::string(list.key())];
    for (const json::Node word : list)
      words.emplace_back(word.string());
  }
  return values;
}

}  // namespace

std::string SettingsRecord::text() const {
  json::Tree tree;
  const json::Node root = tree.make_object();
  put_settings(root.object("values"), values);
  for (const auto& [server, given] : servers)
    put_settings(root.object("servers").object(server), given);
  return json::write(root);
}

SettingsRecord read_settings_record(json::Node record) {
  SettingsRecord read{read_settings(record["values"]), {}};
  for (const json::Node server : record["servers"])
    read.servers.emplace(server.key(), read_settings(server));
  return read;
}

SettingsRecord stored_settings(const api::State& state) {
  json::Tree tree;
  return read_settings_record(api::parse_record(
      state.get(api::kConfigMap, api::kRecordNamespace, api::settings_record_name()), tree));
}

std::optional<std::string> stored_setting(const api::State& state, const std::string& name) {
  const SettingValues values = stored_settings(state).values;
  const auto found = values.find(name);
  if (found == values.end()) return std::nullopt;
  return found->second.empty() ? std::string() : found->second.front();
}

bool is_settings_record(const api::Object& object) {
  return api::is_record(object.kind(), object.ns(), object.name()) &&
         object.name() == api::settings_record_name();
}

SettingValues agent_settings(const api::State& state) {
  const api::ObjectRef service = state.get(api::kService, "default", "kubernetes");
  const std::string_view port =
      service ? api::skim(service->text(), {"metadata", "annotations", kVxlanPortAnnotation}) : "";
  return port.empty() ? SettingValues() : SettingValues{{kVxlanPort, {std::string(port)}}};
}

SettingValues settings_in_force(const Config& config) {
  SettingValues values;
  for (const std::string_view name : kSettings)
    values.emplace(name, setting_value(config, name));
  return values;
}

// A node may turn its own tunnel off.
SettingValues given_settings(const Config& config) {
  SettingValues values = settings_in_force(config);
  for (const std::string_view name : kLiveSettings)
    values.emplace(name, setting_value(config, name));
  std::erase_if(values, [&](const auto& each) { return !is_given(config, each.first); });
  if (config.vxlan_port == 0) values.erase(kVxlanPort);
  return values;
}

// The only server of a restored or reset cluster is a new member, and nobody contradicts it.
SettingsRecord with_options(SettingsRecord record,
                            const SettingValues& given,
                            const std::string& self,
                            const std::vector<std::string>& members) {
  const auto before = record.servers.find(self);
  for (const auto& [name, words] : given) {
    if (is_default_setting(name, words) && record.values.contains(name)) continue;
    const bool has_changed = before != record.servers.end() &&
                             (!before->second.contains(name) || before->second.at(name) != words);
    if (has_changed || members.size() == 1 || !record.values.contains(name) ||
        is_default_setting(name, record.values[name]))
      record.values[name] = words;
  }
  if (record.values.empty()) return record;
  std::erase_if(record.servers,
                [&](const auto& each) { return std::ranges::count(members, each.first) == 0; });
  record.servers[self] = given;
  return record;
}

Result<Config> with_settings(Config config, const SettingValues& values) {
  const std::vector<std::string_view> given = config.given;
  OptionSource source(config);
  for (const auto& [name, words] : values) {
    if (std::ranges::count(kSettings, name) + std::ranges::count(kLiveSettings, name) == 0)
      continue;
    if (name == kVxlanPort && config.vxlan_port == 0) continue;
    const Option& option = *find_option(name);
    source.replace_earlier(option);
    if (option.type == OptionType::kText) (config.*option.text).clear();
    for (const std::string& word : words)
      TRY(source.set(option, word));
  }
  config.given = given;
  return config;
}

std::string settings_text(const SettingValues& values) {
  std::string text;
  for (const auto& [name, words] : values) {
    if (is_default_setting(name, words)) continue;
    text += join({text.empty() ? "" : " ", name, "="});
    if (name == kAuthenticationConfig && !words.empty()) {  // a whole document
      text += "sha256:" + hex(pki::sha256(words[0])).substr(0, 12);
      continue;
    }
    for (const std::string& word : words)
      text += join({&word == words.data() ? "" : ",", word});
  }
  return text;
}

std::string ignored_options(const SettingValues& given, const Config& in_force) {
  SettingValues own;
  SettingValues cluster;
  for (const auto& [name, words] : given) {
    std::vector<std::string> used = setting_value(in_force, name);
    if (used == words || is_default_setting(name, words)) continue;
    own[name] = words;
    cluster[name] = std::move(used);
  }
  if (own.empty()) return {};
  return join({"this device has ", settings_text(own), ", but uses the cluster's ",
               settings_text(cluster), "; remove or correct its option"});
}

}  // namespace coracle::cluster
