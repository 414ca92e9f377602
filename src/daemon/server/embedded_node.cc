// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/embedded_node.h"

#include "base/blocking.h"
#include "base/bytes.h"
#include "base/log.h"

namespace coracle::daemon {

EmbeddedNode::EmbeddedNode(ServerState& state, ControlPlane& control_plane)
    : state_(state),
      control_plane_(control_plane),
      health_(*state.store),
      proxy_client_(control_plane.api(), {"system:kube-proxy", {}}),
      node_client_(control_plane.api(),
                   {join({"system:node:", state.node_name()}), {"system:nodes"}}),
      node_(state.platform.make_node(state.options())),
      confirmation_(*state.store, state.platform.clock()),
      kubelet_(state.platform,
               control_plane.client(),
               {state.node_name(), nodeapi::ClientCertificates::kUnlessRevoked}) {
  node_client_.show_only_pods_of(state_.node_name());
  subscription_ += state_.store->subscribe({this, &EmbeddedNode::on_change});
}

Result<bool> EmbeddedNode::set_up_links() {
  if (has_links_) return true;
  if (!state_.config.find_pod_range(*state_.store)) return false;
  TRY(node_->set_up_links(state_.layout()));
  return has_links_ = true;
}

// A server on loopback is the only client of this port, which another server of the machine may
// hold.
Result<> EmbeddedNode::listen() {
  const Ip address = state_.layout().bind_address;
  Result<> listening = kubelet_.listen(address.text());
  if (listening || !is_loopback(address)) return listening;
  LOG(kInfo, "daemon: cannot listen on the kubelet port; the node proxy is unavailable",
      kv("error", listening.error().message));
  return {};
}

Result<> EmbeddedNode::start() {
  Platform& platform = state_.platform;
  if (!state_.store->is_indexed()) {  // The node finds its Pods through the index.
    platform.clock().at_turn_end(*this);
    return {};
  }
  const NodeRole role{.is_server = true, .is_confirmed = confirmation_.ask()};
  TRY(node_->start(state_.layout(), {node_client_, proxy_client_, proxy_client_, health_}, role));
  node::Agent& agent = *node_->agent();
  confirmation_.tell(agent);
  control_plane_.use_local_node(agent);
  kubelet_.share_bundles(node_->updater());
  if (!state_.options().disable_image_sharing)
    kubelet_.share_images(node_client_, agent, state_.identity.ca_bundle,
                          state_.identity.kubelet_client);
  kubelet_.serve_volumes(agent, state_.identity.ca_bundle, state_.identity.kubelet_client);
  kubelet_.serve(agent);
  cache_ = std::make_unique<cluster::NodeCache>(
      cluster::NodeCache::Context{*state_.store, state_.vault, platform.clock(), platform.disk(),
                                  platform.queue(port::QueueName::kNodeState)},
      state_.options().data_dir, state_.node_name());
  return {};
}

void EmbeddedNode::on_change(const api::Change& change) {
  if (&change.after->kind() == &api::kNode && change.after->name() == state_.node_name())
    state_.platform.clock().at_turn_end(*this);
}

// The node's network is built once, so another Pod range needs a restart.
void EmbeddedNode::on_turn_end() {
  Result<Input> input = Input::kSettingsChanged;
  if (node_->agent() == nullptr) {
    const BlockingScope blocking(BlockingReason::kStartUp);
    const Result<bool> has_links = set_up_links();
    if (has_links && !*has_links) return;
    const Result<> started = has_links ? start() : has_links.error();
    if (started) return;
    input = started.error();
  } else if (!has_other_pod_range(*state_.store, state_.layout())) {
    return;
  }
  subscription_.cancel();
  state_.inputs.post(std::move(input));
}

}  // namespace coracle::daemon
