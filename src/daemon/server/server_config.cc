// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/server_config.h"

#include "api/quantity.h"
#include "backup/server/backup_desk.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cluster/agentless.h"
#include "cluster/pod_network.h"
#include "cluster/settings/settings_keeper.h"
#include "cluster/tokens/bootstrap_token.h"
#include "daemon/local_node.h"
#include "daemon/server/api_vip.h"
#include "network/api/added_pod_ranges.h"
#include "store/backup/fence.h"

namespace coracle::daemon {

namespace {

constexpr raft::NodeId kFounder = 1;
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

// Only a value that this server is about to store can stop it.
Result<> check_new_addresses(const api::State& state, const cluster::SettingValues& values) {
  for (const Cidr& range : api::added_pod_ranges(state)) {
    for (const auto& [name, words] : values) {
      if (name != "api-vip" && name != "load-balancer-pool") continue;
      const Result<api::AddressPool> addresses = api::AddressPool::parse(words);
      if (addresses && addresses->overlaps(range) &&
          cluster::stored_settings(state).values[name] != words)
        return fail(Code::kBadRequest, join({name, ": overlaps the Pod range ", range.text(),
                                             "; use addresses of the nodes' LAN"}));
    }
  }
  return {};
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
  if (config.pod_encryption != "none" && config.pod_encryption != "wireguard")
    return fail(Code::kBadRequest, join({"pod-encryption: invalid value \"", config.pod_encryption,
                                         "\": expected none or wireguard"}));
  TRY(read_address_pool(config, nullptr));
  return settings;
}

bool is_founder(store::Store& store) {
  return store.membership().standing().self == kFounder;
}

Result<> ServerConfig::read_settings() {
  settings_ = TRY(ServerSettings::of(config_));
  return {};
}

Result<> ServerConfig::resolve_layout(Platform& platform) {
  layout_ = TRY(make_layout(config_, platform.disk(), platform.links()));
  pool_ = TRY(read_address_pool(config_, &layout_));
  platform.network().prefer_source(layout_.node_ip.text());
  // Without an agent there is no bridge to listen on.
  if (config_.disable_agent) layout_.listen_addresses = {layout_.bind_address};
  return check_new_ranges(config_, layout_, platform.disk(), platform.host_network());
}

Result<Config> ServerConfig::try_settings(const cluster::SettingValues& values) const {
  Config config =
      TRY(cluster::with_settings(TRY(cluster::with_settings(config_, own_settings_)), values));
  // The later of two options that exclude each other has been stored beside the earlier.
  if (config.load_balancer == "none") config.load_balancer_pool.clear();
  if (config.rehearsal) config.api_vip.clear();
  TRY(ServerSettings::of(config));
  Layout layout = layout_;
  TRY(replace_api_vip(config, layout));
  TRY(read_address_pool(config, &layout));
  return config;
}

void ServerConfig::add_founding_settings(store::Store& store) {
  if (is_founder(store) && store.lacks(api::kNamespace, {}, "kube-system"))
    given_settings_.insert({cluster::kClusterBackupInterval, {cluster::kDefaultSetting}});
}

Result<bool> ServerConfig::adopt_settings(store::Store& store) {
  const cluster::SettingValues values = cluster::cluster_settings(store, given_settings_);
  TRY(check_new_addresses(store, values));
  Result<Config> adopted = try_settings(values);
  if (!adopted || cluster::settings_in_force(*adopted) == cluster::settings_in_force(config_))
    return false;
  config_ = std::move(*adopted);
  settings_ = TRY(ServerSettings::of(config_));
  TRY(replace_api_vip(config_, layout_));
  pool_ = TRY(read_address_pool(config_, &layout_));
  return true;
}

// The first server takes the first part of the pod addresses; the others wait for theirs.
bool ServerConfig::find_pod_range(store::Store& store) {
  if (config_.disable_agent) return false;
  std::optional<Networks> pods = own_pod_range(store, layout_.node_name);
  if (!pods && !config_.node_cidr.empty()) return true;
  if (pods && !config_.node_cidr.empty() && *pods != layout_.node_cidr)
    LOG(kWarn, "daemon: node-cidr is ignored: the Node has another range",
        kv("range", pods->text()));
  const bool founder = is_founder(store);
  const bool recovered = store::first_version_of(store.membership().cluster()) != 0;
  const bool was_agentless = cluster::is_agentless(store, layout_.node_name);
  if (!pods && founder && (recovered || was_agentless))
    pods = cluster::first_free_pod_network(store, layout_.cluster_cidr);
  if (!pods) return founder;
  layout_.node_cidr = *pods;
  return true;
}

Result<> ServerConfig::follow_gateway(cluster::Host host) {
  layout_ = TRY(make_layout(config_, host.disk(), host.links(), layout_.node_cidr));
  return {};
}

}  // namespace coracle::daemon
