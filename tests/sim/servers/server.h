// SPDX-License-Identifier: GPL-2.0-or-later
// A whole server, put together as daemon/server/server.cc does it: join, identity, store, API over
// TLS, what the leader runs, and the node agent. PeerNet stands in for the peer connections; there
// is no Service proxy, DNS or control socket.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cluster/identity.h"
#include "config/layout.h"
#include "http/tls/tls.h"
#include "store/store.h"
#include "tests/sim/peer_net.h"
#include "tests/sim/servers/clock_reports.h"
#include "tests/sim/servers/device.h"

namespace coracle::sim {

class Server final : public Device, port::TurnEnd {
 public:
  Server(port_sim::World& world,
         PeerNet& net,
         ClockReports& clock_reports,
         Ledger& ledger,
         Findings& findings,
         const std::string& name);
  ~Server() override;

  Result<> start() override;
  void kill() override;
  bool is_up() const override { return daemon_ != nullptr; }

  raft::NodeId member() const { return member_; }
  store::Store& store();
  store::Standing standing() { return store().membership().standing(); }
  const cluster::Identity& identity() const { return identity_; }

 private:
  struct Daemon;
  Result<> load_identity();
  Result<> use_certificate();
  Result<> open_store(std::optional<store::Joining> joining);
  Result<> start_api();
  Result<> serve_https();
  Result<> start_node();
  void on_change(const api::Change& change);
  void on_turn_end() override;
  void on_time_step(Duration step);

  PeerNet& net_;
  ClockReports& clock_reports_;
  raft::NodeId member_ = 1;
  Layout layout_;
  cluster::Identity identity_;
  // Outlives the daemon, so that clients resume their sessions: handshakes are costly.
  std::shared_ptr<const http::TlsServerContext> tls_;
  std::unique_ptr<Daemon> daemon_;
  Handle subscription_;
  Handle time_steps_;
};

}  // namespace coracle::sim
