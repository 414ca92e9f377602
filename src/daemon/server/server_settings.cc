// SPDX-License-Identifier: GPL-2.0-or-later
// How a server checks its options, and puts the cluster's settings in their place.
#include <utility>

#include "api/quantity.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cluster/join/bootstrap_token.h"
#include "daemon/server/server.h"

namespace coracle::daemon {

namespace {

constexpr Duration kForEver = seconds(int64_t{30} * 365 * 86'400);

Result<uint64_t> store_size_of(std::string_view text) {
  constexpr int64_t kSmallest = int64_t{4} << 20;
  const std::optional<int64_t> bytes = api::quantity_value(text);
  if (bytes && *bytes >= kSmallest) return static_cast<uint64_t>(*bytes);
  return fail(Code::kBadRequest, join({"max-store-size: invalid size \"", text,
                                       "\": use at least 4Mi, for example 512Mi or 2Gi"}));
}

Result<store::Timing> timing_of(std::string_view name) {
  if (name == "flash") return store::kSlowDisks;
  if (name == "fast") return store::kFastDisks;
  return fail(Code::kBadRequest,
              join({"timing: invalid value \"", name, "\": expected flash or fast"}));
}

}  // namespace

Result<ServerSettings> ServerSettings::of(const Config& config) {
  ServerSettings settings;
  settings.timing = TRY(timing_of(config.timing));
  settings.store_bytes_max = TRY(store_size_of(config.max_store_size));
  settings.certificate_life =
      TRY(cluster::parse_ttl(config.certificate_life).with("certificate-life")).value_or(kForEver);
  settings.profiles = TRY(scheduler::parse_profiles(config.scheduler_profile));
  if (config.load_balancer != "nodes" && config.load_balancer != "none")
    return fail(Code::kBadRequest, join({"load-balancer: invalid value \"", config.load_balancer,
                                         "\": expected nodes or none"}));
  TRY(read_address_pool(config, nullptr));
  return settings;
}

Result<Config> Server::try_settings(const cluster::SettingValues& values) {
  Config config =
      TRY(cluster::with_settings(TRY(cluster::with_settings(config_, own_settings_)), values));
  // The later of two options that exclude each other has been stored beside the earlier.
  if (config.load_balancer == "none") config.load_balancer_pool.clear();
  TRY(ServerSettings::of(config));
  Layout layout = layout_;
  TRY(replace_api_vip(config, layout));
  TRY(read_address_pool(config, &layout));
  return config;
}

// Returns whether anything has changed. Settings that do not fit this device leave it its own.
Result<bool> Server::adopt_settings() {
  Result<Config> adopted = try_settings(cluster::cluster_settings(*store_, given_settings_));
  if (!adopted || cluster::settings_in_force(*adopted) == cluster::settings_in_force(config_))
    return false;
  config_ = std::move(*adopted);
  settings_ = TRY(ServerSettings::of(config_));
  TRY(replace_api_vip(config_, layout_));
  pool_ = TRY(read_address_pool(config_, &layout_));
  return true;
}

void Server::on_settings(const cluster::SettingValues& values) {
  const Result<Config> wanted = try_settings(values);
  if (wanted && (store_settings_differ_ ||
                 cluster::settings_in_force(*wanted) != cluster::settings_in_force(config_))) {
    LOG(kInfo, "daemon: the cluster's settings have changed; restarting",
        kv("settings", cluster::settings_text(values)));
    return restart();
  }
  const std::string problem =
      wanted ? cluster::ignored_options(given_settings_, config_)
             : "this server cannot use the cluster's settings: " + wanted.error().message;
  if (!problem.empty())
    LOG(kWarn, "daemon: options differ from the cluster's settings", kv("error", problem));
  ignored_options_->set(problem);
}

}  // namespace coracle::daemon
