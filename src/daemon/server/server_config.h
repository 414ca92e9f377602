// SPDX-License-Identifier: GPL-2.0-or-later
// A server's options, with the cluster's settings in the place of its own, and what they mean on
// this machine.
#pragma once

#include <vector>

#include "api/network/address_pool.h"
#include "cluster/settings/settings.h"
#include "config/layout.h"
#include "daemon/platform.h"
#include "scheduler/scheduler.h"
#include "store/store.h"

namespace coracle::daemon {

// What the options in cluster/settings/settings.h mean.
struct ServerSettings {
  store::Timing timing;
  uint64_t store_bytes_max = 0;
  Duration certificate_life;
  std::vector<scheduler::Profile> profiles;

  static Result<ServerSettings> of(const Config& config);
};

class ServerConfig {
 public:
  explicit ServerConfig(Config config) : config_(std::move(config)) {}

  Result<> read_settings();
  // Once the cluster's networks are in options().
  Result<> resolve_layout(Platform& platform);
  // Adds the settings that only a new cluster gets, if `store` is that of one.
  void add_founding_settings(store::Store& store);
  // Returns whether anything has changed. Settings that do not fit this device leave it its own.
  Result<bool> adopt_settings(store::Store& store);
  // The options as they would be with these settings of the cluster.
  Result<Config> try_settings(const cluster::SettingValues& values) const;
  // Puts this node's Pod range into layout(). False: it has none yet.
  bool find_pod_range(store::Store& store);
  // A server on loopback also listens on the gateway of that range.
  Result<> follow_gateway(cluster::Host host);

  Config& options() { return config_; }
  const Config& options() const { return config_; }
  const cluster::SettingValues& given_settings() const { return given_settings_; }
  const ServerSettings& settings() const { return settings_; }
  const Layout& layout() const { return layout_; }
  const api::AddressPool& pool() const { return pool_; }

 private:
  Config config_;
  cluster::SettingValues given_settings_ = cluster::given_settings(config_);
  const cluster::SettingValues own_settings_ = cluster::settings_in_force(config_);
  ServerSettings settings_;
  Layout layout_;
  api::AddressPool pool_;
};

bool is_founder(store::Store& store);  // This server has created or recovered the cluster.

}  // namespace coracle::daemon
