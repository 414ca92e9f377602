// SPDX-License-Identifier: GPL-2.0-or-later
// Which servers belong behind the Service `kubernetes`, as the leader sees them: those that answer
// it and whose logs keep up. Both directions are delayed, and a server that keeps dropping out
// waits longer each time, so that a bad link does not rewrite the endpoints again and again.
#pragma once

#include <cstdint>
#include <map>

#include "base/backoff.h"
#include "base/time.h"
#include "store/replication/membership.h"

namespace coracle::cluster {

class ServerReadiness {
 public:
  // Forgets everything; assume_ready() then says what the previous leader published.
  void reset() { servers_.clear(); }
  void assume_ready(raft::NodeId member) { servers_[member].ready = true; }
  void observe(const store::Standing& standing, Mono now);  // again after poll_interval()
  Duration poll_interval() const;
  bool is_ready(raft::NodeId member) const;

 private:
  struct Server {
    bool ready = false;
    bool observed = false;
    bool healthy = false;  // at the last observation
    Mono changed_at;       // of `healthy`
    uint64_t target = 0;   // the commit index at `target_at`
    Mono target_at;
    bool caught_up = false;  // it reached its previous target in time
    Backoff return_delay{seconds(1), seconds(8)};
    Mono left_at;
  };
  static bool is_healthy(Server& server,
                         const store::Standing::Lag& lag,
                         uint64_t commit,
                         Mono now);

  std::map<raft::NodeId, Server> servers_;
};

}  // namespace coracle::cluster
