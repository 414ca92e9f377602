// SPDX-License-Identifier: GPL-2.0-or-later
// The node of a server. It starts when its Pod range is known, and reaches the API within the
// process.
#pragma once

#include <memory>

#include "cluster/node_cache.h"
#include "daemon/kubelet_server.h"
#include "daemon/local_node.h"
#include "daemon/server/api_vip.h"
#include "daemon/server/control_plane.h"
#include "daemon/server/state_confirmation.h"

namespace coracle::daemon {

class EmbeddedNode final : port::TurnEnd {
 public:
  EmbeddedNode(ServerState& state, ControlPlane& control_plane);
  EmbeddedNode(const EmbeddedNode&) = delete;
  EmbeddedNode& operator=(const EmbeddedNode&) = delete;

  // False: the Pod range is not known yet, and the node starts by itself when it is.
  Result<bool> set_up_links();
  Result<> listen();
  Result<> start();  // after set_up_links() has returned true; later if the store is large
  void stop() { cache_.reset(); }

  LocalNode& node() { return *node_; }
  backup::NodeHandler* captures() const { return kubelet_.captures(); }
  http::Server& http() { return kubelet_.http(); }

 private:
  void on_change(const api::Change& change);
  void on_turn_end() override;

  ServerState& state_;
  ControlPlane& control_plane_;
  MemberHealth health_;
  apiserver::LocalClient proxy_client_;
  apiserver::LocalClient node_client_;
  std::unique_ptr<LocalNode> node_;
  StateConfirmation confirmation_;
  KubeletServer kubelet_;
  std::unique_ptr<cluster::NodeCache> cache_;
  bool has_links_ = false;
  Handle subscription_;
};

}  // namespace coracle::daemon
