// SPDX-License-Identifier: GPL-2.0-or-later
// The API's port. A request passes the join handler and the tunnel server on its way to the API
// server.
#pragma once

#include <memory>

#include "cluster/join/join_site.h"
#include "cluster/join/member_admission.h"
#include "daemon/server/control_plane.h"
#include "http/server.h"
#include "nodeapi/tunnel/node_dialer.h"
#include "nodeapi/tunnel/tunnel_server.h"

namespace coracle::daemon {

class ApiListener {
 public:
  ApiListener(ServerState& state, ControlPlane& control_plane);

  Result<> listen();
  http::Server& http() { return http_; }
  cluster::JoinSite& joins() { return joins_; }

 private:
  ServerState& state_;
  std::unique_ptr<cluster::MemberAdmission>
      admission_;  // null if no other server can reach this one
  nodeapi::TunnelServer tunnels_;
  nodeapi::NodeDialer dialer_;
  cluster::JoinSite joins_;
  http::Server http_;
};

}  // namespace coracle::daemon
