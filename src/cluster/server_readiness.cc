// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/server_readiness.h"

#include <algorithm>

namespace coracle::cluster {

namespace {

constexpr Duration kPollInterval = milliseconds(500);
constexpr Duration kSteadyPollInterval = milliseconds(1500);  // while all are ready
// After the two election timeouts that make a member inactive, and a poll interval; 5 s in all must
// not be exceeded.
constexpr Duration kLeaveDelay = seconds(1);
constexpr Duration kStableAfter = minutes(1);
constexpr Duration kLagMax = seconds(12);  // two syncs of the slowest supported disk

}  // namespace

// Under steady writes a follower is never level with the leader, so it is measured against an
// earlier commit index.
bool ServerReadiness::is_healthy(Server& server,
                                 const store::Standing::Lag& lag,
                                 uint64_t commit,
                                 Mono now) {
  const bool late = now - server.target_at > kLagMax;
  const bool reached = lag.match >= server.target;
  if (late || !lag.active) server.caught_up = false;
  if (reached && !late && lag.active) server.caught_up = true;
  if (reached || !lag.active) {
    server.target = commit;
    server.target_at = now;
  }
  return lag.active && (server.caught_up || (server.ready && !late));
}

void ServerReadiness::observe(const store::Standing& standing, Mono now) {
  std::erase_if(servers_, [&](const auto& entry) {
    return std::ranges::find(standing.members, entry.first, &store::Standing::Lag::id) ==
           standing.members.end();
  });
  for (const store::Standing::Lag& lag : standing.members) {
    Server& server = servers_[lag.id];
    if (!server.observed) {
      server.observed = true;
      server.changed_at = server.target_at = now;
      server.target = standing.commit;
    }
    const bool healthy = is_healthy(server, lag, standing.commit, now);
    if (healthy != server.healthy) server.changed_at = now;
    server.healthy = healthy;
    const Duration steady = now - server.changed_at;
    if (lag.id == standing.self) {
      server.ready = true;
    } else if (healthy) {
      server.ready = server.ready ||
                     steady >= std::max(server.return_delay.delay(), server.return_delay.after(1));
    } else if (server.ready && steady >= kLeaveDelay) {
      if (now - server.left_at >= kStableAfter) server.return_delay.reset();
      server.return_delay.next();
      server.ready = false;
      server.left_at = now;
    }
  }
}

Duration ServerReadiness::poll_interval() const {
  const bool is_steady = std::ranges::all_of(
      servers_, [](const auto& each) { return each.second.ready && each.second.healthy; });
  return is_steady ? kSteadyPollInterval : kPollInterval;
}

bool ServerReadiness::is_ready(raft::NodeId member) const {
  const auto found = servers_.find(member);
  return found != servers_.end() && found->second.ready;
}

}  // namespace coracle::cluster
