// SPDX-License-Identifier: GPL-2.0-or-later
// Routes to the pods of the other nodes: spec.podCIDRs of each by way of its InternalIPs. They stay
// when the agent ends, as pods do; the next one takes away what no Node stands for any more.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "api/client.h"
#include "port/clock.h"
#include "port/links.h"

namespace coracle::node {

class PeerRoutes final : api::Feed, port::TurnEnd {
 public:
  // `pods`: of the whole cluster.
  PeerRoutes(api::Client& client,
             port::Clock& clock,
             port::Links& links,
             std::string own_name,
             const Networks& pods);
  ~PeerRoutes();
  PeerRoutes(const PeerRoutes&) = delete;
  PeerRoutes& operator=(const PeerRoutes&) = delete;

  void start();  // once client.state() is complete
  // Links, addresses or routes have changed: makes those routes that are missing. A Pod range that
  // holds one of `host_addresses` gets none.
  void look(std::vector<Ip> host_addresses = {});
  std::string problem() const;  // with a route of IPv4; empty: there is none

 private:
  void on_change(const api::Change& change) override;
  void on_turn_end() override;
  void remove_stale();
  bool is_of_host(const Cidr& part) const;

  api::Client& client_;
  port::Clock& clock_;
  port::Links& links_;
  const std::string own_name_;
  const Networks pods_;
  std::map<Cidr, Ip> wanted_;
  std::map<Cidr, Ip> routes_;             // as they are
  std::map<Cidr, std::string> failures_;  // logged once: a node may have no IPv6 address for long
  std::vector<Ip> host_addresses_;
  bool started_ = false;
};

}  // namespace coracle::node
