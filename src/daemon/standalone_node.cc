// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/standalone_node.h"

#include <algorithm>

#include "base/blocking.h"
#include "base/log.h"
#include "cluster/join_addresses.h"
#include "cluster/network_files.h"
#include "cluster/node_cache.h"
#include "cluster/settings/settings.h"
#include "config/ip6_defaults.h"
#include "manifests/api/manifest_file.h"
#include "network/node/links/network_reconciler.h"
#include "node/static_pod/static_pods.h"

namespace coracle::daemon {

namespace {

constexpr Duration kJoinPatience = seconds(2);  // a server that is there has answered by then

Config with_provisional_networks(Config config) {
  const Result<std::vector<port::Endpoint>> servers = cluster::parse_join_addresses(config.join);
  const bool joins_by_ip6 = servers && ip_family(servers->front().host) == "IPv6";
  const bool is_ip6 =
      is_ip6_only(config) || (joins_by_ip6 && named_family(config) == NamedFamily::kNone);
  config.cluster_cidr = config.node_cidr =
      (is_ip6 ? node::kProvisionalPodRange6 : node::kProvisionalPodRange).text();
  config.service_cidr = is_ip6 ? "2001:2:0:1::/112" : "198.18.1.0/24";
  config.cluster_dns = is_ip6 ? "2001:2:0:1::a" : "198.18.1.10";
  config.api_vip.clear();
  return config;
}

bool has_only_static_pods(port::Disk& disk, const Config& config) {
  const Result<std::vector<std::string>> uids = disk.list(config.data_dir + "/pods");
  return !config.pod_manifest_path.empty() &&
         (!uids || std::ranges::all_of(*uids, node::is_static_uid));
}

}  // namespace

std::unique_ptr<StandaloneNode> StandaloneNode::start(Platform& machine, const Config& config) {
  if (config.disable_agent || !has_only_static_pods(machine.disk(), config)) return nullptr;
  std::unique_ptr<StandaloneNode> node(
      new StandaloneNode(machine, with_provisional_networks(config)));
  node->node_ = machine.make_node(node->config_);
  return node;
}

std::unique_ptr<StandaloneNode> StandaloneNode::start_from_cache(Platform& machine,
                                                                 const Config& config) {
  if (config.disable_agent) return nullptr;
  std::unique_ptr<StandaloneNode> node(new StandaloneNode(machine, config));
  node->reads_cache_ = true;
  return node;
}

StandaloneNode::StandaloneNode(Platform& machine, Config config)
    : machine_(machine),
      config_(std::move(config)),
      timer_(machine.clock().timer(*this)) {
  timer_->arm(machine.clock().now() + kJoinPatience);
}

Result<> StandaloneNode::use_cache() {
  const std::vector<api::ObjectRef> objects =
      TRY(cluster::read_node_cache(machine_.disk(), machine_.random(), config_.data_dir));
  TRY(cluster::load_networks(machine_.disk(), config_));
  for (const api::ObjectRef& object : objects)
    cache_.put(object);
  const std::optional<Networks> pods = own_pod_range(cache_, config_.node_name);
  if (!pods) return fail(Code::kNotFound, "it has no Pod range for this node");
  config_.node_cidr.clear();
  config_ = TRY(cluster::with_settings(config_, cluster::agent_settings(cache_)));
  return {};
}

void StandaloneNode::on_files_changed() {
  timer_->arm(machine_.clock().now());
}

void StandaloneNode::on_alarm(port::Timer&) {
  const BlockingScope blocking(BlockingReason::kStartUp);  // no Pod or DNS is served yet
  bool has_cache = false;
  if (std::exchange(reads_cache_, false)) {
    const Result<> cached = use_cache();
    has_cache = cached.has_value();
    if (!cached && cached.error().code != Code::kNotFound)
      LOG(kWarn, "daemon: cannot use the node cache", kv("error", cached.error().message));
    if (!cached && !has_only_static_pods(machine_.disk(), config_)) return;
    if (!cached) config_ = with_provisional_networks(config_);
    if (!cached) cache_ = {};
    node_ = machine_.make_node(config_);
  }
  if (!has_cache) {
    if (!watch_) watch_ = machine_.files().watch(config_.pod_manifest_path, *this);
    const Result<api::ManifestListing> listing =
        api::list_manifests(machine_.disk(), config_.pod_manifest_path);
    if (!listing || listing->files.empty()) return;
    watch_.reset();
  }
  LOG(kInfo, has_cache ? "daemon: there is no store yet; starting the Pods of the node cache"
                       : "daemon: no server has answered yet; starting the static Pods");
  if (const Result<> started = start_node(); !started) {
    LOG(kError, "daemon: cannot start the static Pods", kv("error", started.error().message));
    node_.reset();
  }
}

Result<> StandaloneNode::start_node() {
  const Layout layout = TRY(make_layout(config_, machine_.disk(), machine_.links(),
                                        own_pod_range(cache_, config_.node_name)));
  TRY(node_->set_up_links(layout));
  return node_->start(layout, {*this, *this, *this, *this},
                      {.is_confirmed = false, .is_standalone = true});
}

}  // namespace coracle::daemon
