// SPDX-License-Identifier: GPL-2.0-or-later
// Stands in for the peer connections as far as clock reports go. It follows the cuts of PeerNet.
#pragma once

#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "cluster/time/cluster_time.h"
#include "tests/sim/peer_net.h"

namespace coracle::sim {

class ClockReports final : port::Alarm {
 public:
  // One running server's end.
  class Port final {
   public:
    Port(ClockReports& all, raft::NodeId member, cluster::ClusterTime& time);
    ~Port();
    Port(const Port&) = delete;
    Port& operator=(const Port&) = delete;
    void send_clock_report(std::string_view report);

   private:
    friend class ClockReports;
    ClockReports& all_;
    const raft::NodeId member_;
    cluster::ClusterTime& time_;
    std::set<Port*> connected_;
  };

  ClockReports(const PeerNet& net, port::Clock& clock);

 private:
  void on_alarm(port::Timer& timer) override;

  const PeerNet& net_;
  port::Clock& clock_;
  std::unique_ptr<port::Timer> timer_;
  std::vector<Port*> ports_;
};

}  // namespace coracle::sim
