// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the encryption of this node's Pod traffic on and off. The filter that forbids clear text
// comes first and does not depend on the link, so a WireGuard that fails only loses packets.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "network/node/links/path_choice.h"
#include "network/node/wireguard/wireguard_link.h"

namespace coracle::node {

// The encrypted ones of `paths`. Of several with one key or one ID, only the first is taken.
std::vector<MeshNode> mesh_peers(const PathInputs& inputs, const std::vector<ChosenPath>& paths);

class PodEncryption final : port::Alarm {
 public:
  PodEncryption(const WireGuardContext& context, WireGuardOptions options);

  Result<> update(const PathInputs& inputs, const std::vector<ChosenPath>& paths);
  // Not empty: clear text could leave the node, so no Pod may start.
  const std::string& filter_failure() const { return filter_failure_; }
  void add_to(NetworkStatus& status) const;
  WireGuardLink* link() { return link_.get(); }  // null: encryption is off

 private:
  void on_alarm(port::Timer&) override { context_.pods.on_network_status(); }
  Result<> apply_filter(const PathInputs& inputs, const std::vector<ChosenPath>& paths);
  void check_forwarding(const PathInputs& inputs);
  void note_obstacles(const std::vector<ChosenPath>& paths);
  Result<> turn_off(const port::NetworkState& host);
  port::JobQueue& queue();

  const WireGuardContext context_;
  const WireGuardOptions options_;
  std::string filter_failure_;
  std::string dropping_chain_;  // of a relay's firewall
  std::string obstacle_;        // reported once the timer has run out
  bool is_off_ = false;         // known to be
  std::unique_ptr<port::Timer> obstacle_grace_;
  std::unique_ptr<port::JobQueue> queue_;
  std::unique_ptr<WireGuardLink> link_;
};

}  // namespace coracle::node
