// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the node's bridge, its routes and the Pods' links with what they should be, and repairs
// the difference. A pass that finds no difference changes nothing, so it causes no further
// notification. It has a timer only after a failure.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/client.h"
#include "base/callback.h"
#include "network/api/pod_network.h"
#include "port/clock.h"
#include "port/host_network.h"
#include "port/links.h"

namespace coracle::node {

struct NetworkPorts {
  port::Clock& clock;
  port::Links& links;
  port::HostNetwork& host;
};

// The Pod range of a node that has never reached a server. The range of RFC 2544 is unlikely to
// hold the servers, which the default ranges might.
inline constexpr Cidr4 kProvisionalPodRange{{0xC6120000}, 24};                  // 198.18.0.0
inline constexpr Cidr kProvisionalPodRange6{Ip(Ip::Bytes{0x20, 1, 0, 2}), 64};  // RFC 5180

struct NetworkOptions {
  std::string bridge;
  Ip node_ip;
  Networks node_cidr;
  Networks cluster_cidr;
  Networks service_cidr;
  uint32_t mtu = 0;  // 0: that of the uplinks
};

// The smaller MTU of the links that hold the node's address and the default route. 0: neither
// exists.
uint32_t uplink_mtu(const port::NetworkState& state, const Ip& node_ip);
uint32_t smallest_mtu(const Networks& pods);

// What an operator is told about a chain that HostNetwork::find_forward_drop() named.
std::string forward_drop_remedy(const std::string& bridge);

class NetworkReconciler final : port::Alarm {
 public:
  NetworkReconciler(const NetworkPorts& ports, NetworkOptions options, Callback<> on_reconciled);
  NetworkReconciler(const NetworkReconciler&) = delete;
  NetworkReconciler& operator=(const NetworkReconciler&) = delete;

  void follow_service_ranges(api::Client& client);  // and the added Pod ranges
  void use_pods(const NetworkedPods& pods) { pods_ = &pods; }
  // An error is also in status(). An overlap with the host's networks is only there.
  Result<> reconcile();
  const NetworkStatus& status() const { return status_; }
  const std::vector<Ip>& host_addresses() const { return host_addresses_; }  // see overlap.h

 private:
  void on_alarm(port::Timer&) override { static_cast<void>(reconcile()); }
  Result<> repair(NetworkStatus& status);
  Result<> withdraw(const port::NetworkState& state);
  Result<> repair_bridge(const port::NetworkState& state);
  Result<> remove_former_gateways(const port::LinkState& bridge);
  Result<> repair_routes(const port::NetworkState& state, NetworkStatus& status);
  Result<> repair_added_routes(const port::NetworkState& state, NetworkStatus& status);
  void on_change(const api::Change& change);
  void repair_pods(const port::NetworkState& state, NetworkStatus& status);
  std::vector<Cidr> pod_ranges() const;  // of the cluster
  void check_host(const port::NetworkState& state, NetworkStatus& status);

  NetworkPorts ports_;
  const NetworkOptions options_;
  Callback<> on_reconciled_;
  const NetworkedPods* pods_ = nullptr;
  api::Client* client_ = nullptr;
  NetworkStatus status_;
  std::vector<Ip> host_addresses_;
  std::unique_ptr<port::Timer> retry_;
  Handle subscription_;
};

// Keeps the first reason, and joins the messages.
void add_warning(NetworkStatus& status, std::string_view reason, std::string_view message);

inline constexpr const char* kForwardingStateFile = "/forwarding";  // in the run directory

}  // namespace coracle::node
