// SPDX-License-Identifier: GPL-2.0-or-later
// Routes to the pods of the other nodes: spec.podCIDRs of each by way of its InternalIPs, directly
// or through a tunnel. They stay when the agent ends, as pods do; the next one takes away what no
// Node stands for any more.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "api/client.h"
#include "api/pacer.h"
#include "network/node/links/path_choice.h"
#include "port/clock.h"
#include "port/links.h"

namespace coracle::node {

class PodEncryption;

class PeerRoutes final : port::TurnEnd, port::Alarm {
 public:
  // `pods`: of the whole cluster. Without a tunnel, only neighbours are reached.
  PeerRoutes(api::Client& client,
             port::Clock& clock,
             port::Links& links,
             std::string own_name,
             const Networks& pods,
             PeerTunnel* tunnel = nullptr,
             PodEncryption* encryption = nullptr);
  PeerRoutes(const PeerRoutes&) = delete;
  PeerRoutes& operator=(const PeerRoutes&) = delete;

  void start();  // once client.state() is complete
  // Links, addresses or routes have changed: makes those routes that are missing. A Pod range that
  // holds one of `host_addresses` gets none.
  void look(std::vector<Ip> host_addresses = {});
  // With the tunnel or a route of the primary family; empty: there is none.
  std::string problem() const;
  Result<> report(json::Node out) const;  // for `coracle network check`

 private:
  struct Host : port::NetworkState {  // without the routes to peers
    std::vector<Cidr> tunnelled = {};
  };
  struct Direct {
    Ip gateway;
    bool crosses_nat = false;
  };

  void read_nodes();
  void on_change(const api::Change& change);
  void on_turn_end() override;
  void on_alarm(port::Timer&) override { on_turn_end(); }
  Result<Host> read_host() const;
  PathInputs path_inputs(const Host& host) const;
  std::vector<ChosenPath> choose_paths(const PathInputs& inputs) const;
  std::vector<port::TunnelPeer> tunnel_peers(const std::vector<ChosenPath>& paths) const;
  std::map<Cidr, Direct> direct_routes(const std::vector<ChosenPath>& paths,
                                       const std::vector<port::TunnelPeer>& in_tunnel) const;
  void note_tunnel(const Result<>& outcome);
  void remove_stale(const std::map<Cidr, Direct>& wanted);
  void add_missing(const std::map<Cidr, Direct>& wanted);
  bool is_of_host(const Cidr& part) const { return holds_any(part, host_addresses_); }

  api::Client& client_;
  port::Clock& clock_;
  port::Links& links_;
  ClusterNode self_;
  const Networks pods_;
  std::vector<Cidr> pod_ranges_;  // with the added ones
  PeerTunnel* const tunnel_;
  PodEncryption* const encryption_;
  const TunnelOptions vxlan_;
  std::map<std::string, ClusterNode> peers_;
  std::map<Cidr, Ip> routes_;             // the direct ones, as they are
  std::map<Cidr, std::string> failures_;  // logged once: a node may have no IPv6 address for long
  std::string tunnel_failure_;
  std::unique_ptr<port::Timer> retry_;
  api::Pacer pacer_{clock_, *this};
  std::vector<Ip> host_addresses_;
  Handle subscription_;
};

}  // namespace coracle::node
