// SPDX-License-Identifier: GPL-2.0-or-later
// Wires the network components of a node: the reconciler of the bridge, the routes to other nodes,
// the Service proxy, the DNS server and NetworkPolicy. What they set up stays when this is
// destroyed.
#pragma once

#include <memory>

#include "api/client.h"
#include "config/config.h"
#include "config/layout.h"
#include "network/node/dns/dns_server.h"
#include "network/node/links/network_reconciler.h"
#include "network/node/peer_routes.h"
#include "network/node/policy/policy_enforcer.h"
#include "network/node/proxy/health_server.h"
#include "network/node/proxy/service_proxy.h"
#include "network/node/vip/pool_announcer.h"
#include "network/node/wireguard/pod_encryption.h"
#include "port/forwarding.h"
#include "port/linux/machine.h"

namespace coracle::daemon {

// Refuses malformed options before anything is created or joined.
Result<> check_network_options(const Config& config);

class NodeNetwork final : public node::PodNetwork, proxy::LocalPods {
 public:
  NodeNetwork(port_linux::Machine& machine, const Config& config, const Layout& layout);

  Result<> set_up_bridge();
  // Once the clients' state is complete. `pods` must stay until this is destroyed or no turn
  // follows.
  Result<> start(api::Client& node_client,
                 api::Client& proxy_client,
                 api::Client& policy_peers,
                 proxy::ClusterHealth& health,
                 node::NetworkedPods& pods);
  void on_host_changed();
  Result<std::string> report(bool probes);  // see LocalNode::report_network()

  Result<> prepare_for_pod() override;
  node::NetworkStatus status() const override;

 private:
  void on_reconciled();
  std::vector<proxy::LocalPod> local_pods() const override;

  port_linux::Machine& machine_;
  const Config& config_;
  const Layout layout_;
  Result<port::ClosedLinks> forwarding_{port::ClosedLinks()};
  node::NetworkReconciler reconciler_;
  node::NetworkedPods* pods_ = nullptr;
  std::unique_ptr<api::EventRecorder> events_;
  std::unique_ptr<proxy::ServiceProxy> proxy_;
  std::unique_ptr<proxy::DnsServer> dns_;
  std::unique_ptr<proxy::HealthServer> health_;
  std::unique_ptr<proxy::VipReporter> pool_reporter_;
  std::unique_ptr<proxy::PoolAnnouncer> pool_;
  node::PeerTunnel tunnel_;
  std::unique_ptr<node::PodEncryption> encryption_;
  std::unique_ptr<node::PeerRoutes> routes_;
  std::unique_ptr<proxy::PolicyEnforcer> policies_;
};

}  // namespace coracle::daemon
