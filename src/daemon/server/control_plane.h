// SPDX-License-Identifier: GPL-2.0-or-later
// The API server, its way to the nodes, and the controllers and scheduler of a leader.
#pragma once

#include <memory>
#include <string>

#include "apiserver/audit_log.h"
#include "apiserver/local_client.h"
#include "apiserver/server.h"
#include "cluster/oidc/oidc_providers.h"
#include "cluster/rotation/kubeconfig_expiry.h"
#include "daemon/server/leader_side.h"
#include "daemon/server/server_state.h"
#include "node/agent.h"
#include "nodeapi/pod_log_router.h"
#include "nodeapi/usage_router.h"

namespace coracle::daemon {

class ControlPlane {
 public:
  explicit ControlPlane(ServerState& state);
  ~ControlPlane() { api_.use_usages(nullptr); }
  ControlPlane(const ControlPlane&) = delete;
  ControlPlane& operator=(const ControlPlane&) = delete;

  void start_controllers();   // From now on they run whenever this server leads.
  void resume_controllers();  // after a ControllerPause
  bool is_paused() const { return is_paused_; }
  void note_memory_use(budget::Shares& shares) const { leader_->note_memory_use(shares); }
  void offer_plan_memory(size_t free_bytes);  // that the other shares leave unused
  void refuse_creates(std::string why);       // empty: they are accepted
  void use_local_node(node::Agent& agent);
  void on_identity_changed();
  void on_time_step() { kubeconfigs_->check(); }
  void stop();

  Result<std::shared_ptr<const http::TlsServerContext>> make_serving_tls();
  apiserver::ApiServer& api() { return api_; }
  apiserver::LocalClient& client() { return client_; }  // with all rights
  nodeapi::PodLogRouter& nodes() { return nodes_; }

 private:
  ServerState& state_;
  std::unique_ptr<apiserver::AuditLog> audit_;
  cluster::OidcProviders oidc_;
  apiserver::ApiServer api_;
  apiserver::LocalClient client_;
  std::unique_ptr<cluster::KubeconfigExpiry> kubeconfigs_;
  nodeapi::PodLogRouter nodes_;
  nodeapi::UsageRouter usages_;
  std::unique_ptr<LeaderSide> leader_;
  std::string leader_bundle_;  // the CAs that leader_ was made with
  bool refuses_creates_ = false;
  bool is_paused_ = false;
};

}  // namespace coracle::daemon
