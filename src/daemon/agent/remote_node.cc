// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/remote_node.h"

#include "api/network/pod_encryption.h"
#include "base/blocking.h"
#include "base/log.h"
#include "cluster/node_identity.h"
#include "config/node_taints.h"
#include "network/api/added_pod_ranges.h"

namespace coracle::daemon {

namespace {

constexpr Duration kWaitForServers = seconds(2);

bool has_encryption_role(const api::State& state, std::string_view name) {
  const api::ObjectRef node = state.get(api::kNode, {}, name);
  json::Tree tree;
  return node && api::encryption_role(node->parse(tree)) != api::EncryptionRole::kNone;
}

}  // namespace

RemoteNode::RemoteNode(AgentState& state, ApiConnection& connection, Options options)
    : state_(state),
      connection_(connection),
      client_(connection.client()),
      options_(std::move(options)),
      cached_range_(own_pod_range(client_.state(), state.layout.node_name)),
      was_encrypted_(has_encryption_role(client_.state(), state.layout.node_name)),
      wait_for_servers_(state.platform.clock().timer(*this)),
      node_(state.platform.make_node(state.config)),
      kubelet_(state.platform,
               client_,
               {state.layout.node_name, connection.is_foreign()
                                            ? nodeapi::ClientCertificates::kAllReviewed
                                            : nodeapi::ClientCertificates::kServersOnly}) {
  subscription_ += client_.subscribe({this, &RemoteNode::on_change});
  wait_for_servers_->arm(state.platform.clock().now() + kWaitForServers);
}

void RemoteNode::on_links_changed() {
  node_->on_links_changed();
  if (options_.standalone) options_.standalone->on_links_changed();
}

void RemoteNode::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if ((&object.kind() == &api::kNode && object.name() == state_.layout.node_name) ||
      (&object.kind() == &api::kService && object.name() == "kubernetes"))
    state_.platform.clock().at_turn_end(*this);
}

void RemoteNode::on_alarm(port::Timer&) {
  on_turn_end();
}

void RemoteNode::on_turn_end() {
  if (client_.complete() && quarantine_report_ == nullptr)
    quarantine_report_ = cluster::QuarantineReport::start(
        client_, state_.platform.clock(), state_.platform.random(), state_.layout.node_name);
  if (stage_ < Stage::kRunning) try_to_start();
  if (stage_ == Stage::kRunning && client_.complete()) follow_cluster();
}

void RemoteNode::try_to_start() {
  if (!client_.complete() && (!options_.has_cache || wait_for_servers_->armed())) return;
  if (!client_.state().get(api::kNode, {}, state_.layout.node_name)) return create_node_object();
  const std::optional<Networks> pods = own_pod_range(client_.state(), state_.layout.node_name);
  if (!pods && stage_ != Stage::kWaitingForPodRange)
    LOG(kInfo, "daemon: waiting for the Node's spec.podCIDR",
        kv("if-it-lasts", connection_.is_foreign() ? "check --allocate-node-cidrs"
                                                   : api::how_to_add_pod_range(client_.state())));
  stage_ = Stage::kWaitingForPodRange;
  if (!pods) return;
  if (cached_range_ && *cached_range_ != *pods) log_range_change(*cached_range_, *pods);
  const Result<> started = start(*pods);
  stage_ = started ? Stage::kRunning : Stage::kEnding;
  if (!started) state_.inputs.post(started.error());
}

// It was there when this device joined; somebody has deleted it since.
void RemoteNode::create_node_object() {
  if (writer_.is_busy() || !client_.complete()) return;
  api::Call call;
  call.key = {&api::kNode, {}, state_.layout.node_name};
  call.body = cluster::new_node_body(state_.layout.node_name, {},
                                     *node_taints_json(state_.config.node_taint));
  if (json::Tree tree; was_encrypted_ && tree.parse(call.body)) {
    api::request_encryption(tree.root());
    call.body = json::write(tree.root());
  }
  writer_.submit(std::move(call));
}

Result<> RemoteNode::start(const Networks& pods) {
  const BlockingScope blocking(BlockingReason::kStartUp);
  TRY(connection_.check_pod_range(pods));
  options_.standalone.reset();
  state_.layout.node_cidr = pods;
  state_.config.vxlan_port = wanted_vxlan_port();
  if (options_.given_settings) {
    ignored_options_ = std::make_unique<cluster::NodeCondition>(
        client_, state_.platform.clock(), state_.layout.node_name, "OptionsIgnored");
    ignored_options_->set(cluster::ignored_options(*options_.given_settings, state_.config));
  }
  TRY(node_->set_up_links(state_.layout));
  TRY(node_->start(
      state_.layout, {client_, client_, connection_.policy_peers(), connection_},
      {.is_confirmed = client_.complete(), .has_foreign_server = connection_.is_foreign()}));
  kubelet_.share_bundles(node_->updater());
  connection_.on_node_started(*agent());
  kubelet_.serve(*agent());
  LOG(kInfo, "daemon: node started", kv("pods", pods.text()),
      kv("from", client_.complete() ? "server" : "memory"));
  return {};
}

// The node's network is built once, so another range or port needs a restart. Pods go on.
void RemoteNode::follow_cluster() {
  agent()->confirm();
  if (!has_other_pod_range(client_.state(), state_.layout) &&
      wanted_vxlan_port() == state_.config.vxlan_port)
    return;
  stage_ = Stage::kEnding;
  state_.inputs.post(Input::kSettingsChanged);
}

int64_t RemoteNode::wanted_vxlan_port() const {
  const Result<Config> wanted =
      cluster::with_settings(state_.config, cluster::agent_settings(client_.state()));
  return wanted ? wanted->vxlan_port : state_.config.vxlan_port;
}

}  // namespace coracle::daemon
