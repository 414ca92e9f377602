// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a Mesh against the real link: it carries the messages, and applies each plan as a job.
#pragma once

#include <memory>
#include <string>

#include "network/api/pod_network.h"
#include "network/node/wireguard/mesh.h"
#include "network/node/wireguard/node_key.h"
#include "port/datagrams.h"
#include "port/host_network.h"

namespace coracle::node {

struct WireGuardContext {
  api::Client& client;
  port::Clock& clock;
  port::Disk& disk;
  port::Random& random;
  port::JobQueues& queues;
  port::DatagramNetwork& datagrams;
  port::HostNetwork& host;
  port::WireGuard& wireguard;
  port::EncryptionFilter& filter;
  NetworkedPods& pods;
};

struct WireGuardOptions {
  std::string node_name;
  std::string data_dir;
  std::string bridge;
  Networks pods;  // of this node
  uint16_t port = 0;
  bool is_metered = false;
};

class WireGuardLink final : port::Alarm, port::DatagramEvents {
 public:
  WireGuardLink(const WireGuardContext& context,
                const WireGuardOptions& options,
                port::JobQueue& queue);

  void configure(MeshNode self, std::vector<MeshNode> peers, uint16_t mtu);
  void allow_forwarding(bool allowed) { mesh_.allow_forwarding(allowed); }
  void check() { mesh_.check(); }
  const Mesh& mesh() const { return mesh_; }
  const std::string& failure() const { return failure_.empty() ? key_.problem() : failure_; }

 private:
  void on_alarm(port::Timer& timer) override;
  void on_datagram(std::string_view bytes, const port::Endpoint& from) override;
  void on_key_changed();
  void carry_out();
  void sync();
  Result<> on_applied(const AppliedPlan& applied);
  void on_synced(const Result<AppliedPlan>& applied);

  const WireGuardContext& context_;
  const WireGuardOptions& options_;
  port::JobQueue& queue_;
  Mesh mesh_;
  NodeKey key_;
  port::WireGuardKey key_in_use_ = {};
  uint32_t instance_ = 0;
  uint16_t mtu_ = 0;
  bool is_adopted_ = false;  // The mesh knows the paths that an earlier daemon left.
  bool reaches_no_relay_ = false;
  std::string failure_;
  Backoff backoff_{seconds(1), seconds(10)};
  std::unique_ptr<port::Datagrams> socket_;
  std::unique_ptr<port::Timer> tick_;
  std::unique_ptr<port::Timer> sync_;
  port::JobHandle job_;
};

}  // namespace coracle::node
