// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/standalone_node.h"

#include <algorithm>

#include "api/manifest/manifest_file.h"
#include "base/log.h"

namespace coracle::daemon {

namespace {

constexpr Duration kJoinPatience = seconds(2);  // a server that is there has answered by then

Config with_provisional_networks(Config config) {
  config.cluster_cidr = config.node_cidr = node::kProvisionalPodRange.text();
  config.service_cidr = "198.18.1.0/24";
  config.cluster_dns = "198.18.1.10";
  config.api_vip.clear();
  return config;
}

}  // namespace

std::unique_ptr<StandaloneNode> StandaloneNode::start(port_linux::Machine& machine,
                                                      const Config& config) {
  const Result<std::vector<std::string>> uids = machine.disk().list(config.data_dir + "/pods");
  if (config.pod_manifest_path.empty() || config.disable_agent ||
      (uids && !std::ranges::all_of(*uids, node::is_static_uid)))
    return nullptr;
  return std::unique_ptr<StandaloneNode>(new StandaloneNode(machine, config));
}

StandaloneNode::StandaloneNode(port_linux::Machine& machine, Config config)
    : machine_(machine),
      config_(with_provisional_networks(std::move(config))),
      timer_(machine.clock().timer(*this)),
      node_(std::make_unique<NodeSide>(machine, config_)) {
  timer_->arm(machine.clock().now() + kJoinPatience);
}

void StandaloneNode::on_files_changed() {
  timer_->arm(machine_.clock().now());
}

void StandaloneNode::on_alarm(port::Timer&) {
  if (!watch_) watch_ = machine_.files().watch(config_.pod_manifest_path, *this);
  const Result<api::ManifestListing> listing =
      api::list_manifests(machine_.disk(), config_.pod_manifest_path);
  if (!listing || listing->files.empty()) return;
  watch_.reset();
  LOG(kInfo, "daemon: no server has answered yet; starting the static Pods");
  if (const Result<> started = start_node(); !started) {
    LOG(kError, "daemon: cannot start the static Pods", kv("error", started.error().message));
    node_.reset();
  }
}

Result<> StandaloneNode::start_node() {
  const Layout layout = TRY(make_layout(config_, machine_.disk(), machine_.links()));
  TRY(node_->set_up_links(layout));
  return node_->start(layout, {*this, *this, *this, *this}, {false, false});
}

}  // namespace coracle::daemon
