// SPDX-License-Identifier: GPL-2.0-or-later
// An agent as far as servers can tell. Its connection, watches and tunnel are the product's own
// code. It joins, registers and sends heartbeats as node::Registration does.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/policy_peers.h"
#include "client/remote_client.h"
#include "cluster/agent_identity.h"
#include "cluster/api_call.h"
#include "nodeapi/tunnel/agent_tunnel.h"
#include "port/linux/machine.h"
#include "tests/bench/herd/simulated_pods.h"
#include "tests/bench/herd/source_network.h"

namespace coracle::bench {

struct HerdOptions {
  std::string token;
  std::vector<port::Endpoint> servers;
  size_t first = 0;  // the number in the first agent's name
  size_t count = 0;
  std::optional<Cidr> addresses;  // of this host, one for each agent; otherwise they share one
};

class SimulatedAgent final : port::Alarm, client::RemoteListener {
 public:
  class Listener {
   public:
    virtual void on_registered() = 0;
    virtual void on_mark(std::string_view mark) = 0;

   protected:
    ~Listener() = default;
  };

  SimulatedAgent(port_linux::Machine& machine,
                 const HerdOptions& options,
                 size_t number,
                 Listener& listener);

  void request_join();
  void refresh_times();  // as all agents do on each half hour

 private:
  enum Step : uint64_t { kNode, kLease };

  Result<> connect(std::string_view join_answer);
  void sync_node();
  void renew_lease();
  void on_complete() override;
  void on_connection(bool is_up) override;
  void on_servers(const std::vector<port::Endpoint>&) override {}
  void on_answer(uint64_t step, const Result<api::ObjectRef>& answer);
  void on_alarm(port::Timer& timer) override;
  void on_change(const api::Change& change);
  void check_mark();

  port_linux::Machine& machine_;
  const HerdOptions& options_;
  Listener& listener_;
  const std::string name_;
  const Ip address_;
  cluster::AgentIdentity identity_;
  cluster::ApiCall join_;
  SourceNetwork network_;
  client::RemoteClient client_;
  client::PolicyPeers peers_;
  nodeapi::AgentTunnel tunnel_;
  SimulatedPods pods_;
  std::unique_ptr<port::Timer> heartbeat_;
  std::unique_ptr<port::Timer> node_sync_;
  std::unique_ptr<port::Timer> mark_check_;
  std::string mark_;  // as last reported
  bool is_node_pending_ = false;
  bool is_registered_ = false;
  bool is_status_due_ = true;
  bool is_renewal_due_ = true;
  Handle calls_;
  Handle subscription_;
};

}  // namespace coracle::bench
