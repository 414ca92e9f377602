// SPDX-License-Identifier: GPL-2.0-or-later
// The options that hold for the whole cluster. They are stored in one record. A server stores a
// value when the cluster has none, and when its own option has changed since its last start. Any
// other difference is the cluster's to decide, so servers with different options settle.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/client.h"
#include "config/config.h"

namespace coracle::cluster {

using SettingValues = std::map<std::string, std::vector<std::string>>;  // by option

struct SettingsRecord {
  SettingValues values;
  std::map<std::string, SettingValues> servers;  // the options that each was last started with

  std::string text() const;
  friend bool operator==(const SettingsRecord&, const SettingsRecord&) = default;
};

// Agents read the setting vxlan-port from this annotation of the Service default/kubernetes.
inline constexpr std::string_view kVxlanPortAnnotation = "coracle.io/vxlan-port";
inline constexpr const char* kVxlanPort = "vxlan-port";

// These are read from the record when they are needed, so a change restarts no daemon.
inline constexpr const char* kAuthenticationConfig = "authentication-config";
inline constexpr const char* kS3ConfigSecret = "etcd-s3-config-secret";
inline constexpr const char* kClusterBackupInterval = "cluster-backup-interval";
inline constexpr const char* kBackupRepository = "backup-repository";
inline constexpr const char* kBackupKeepLast = "backup-keep-last";
inline constexpr const char* kBackupKeepDaily = "backup-keep-daily";
inline constexpr const char* kBackupKeepWeekly = "backup-keep-weekly";
inline constexpr const char* kBackupRateLimit = "backup-rate-limit";
// The value of cluster-backup-interval that a new cluster starts with. Any server's option replaces
// it.
inline constexpr const char* kDefaultSetting = "default";
inline constexpr Duration kDefaultBackupInterval = minutes(12 * 60);

SettingsRecord stored_settings(const api::State& state);
std::optional<std::string> stored_setting(const api::State& state, const std::string& name);
bool is_settings_record(const api::Object& object);
SettingsRecord read_settings_record(json::Node record);
SettingValues agent_settings(const api::State& state);

SettingValues given_settings(const Config& config);  // without defaults
// The record after the server `self`, one of `members`, has stated its options.
SettingsRecord with_options(SettingsRecord record,
                            const SettingValues& given,
                            const std::string& self,
                            const std::vector<std::string>& members);

// `config` with these values. Options that this release does not know are left out.
Result<Config> with_settings(Config config, const SettingValues& values);
SettingValues settings_in_force(const Config& config);  // with defaults; those that need a restart

std::string settings_text(const SettingValues& values);  // "api-vip=192.0.2.10 timing=fast"
// A sentence about the options in `given` that are not in force. Empty if there is none.
std::string ignored_options(const SettingValues& given, const Config& in_force);

}  // namespace coracle::cluster
