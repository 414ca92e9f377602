// SPDX-License-Identifier: GPL-2.0-or-later
// Requests to change the membership: who waits for which, and what the cluster looks like.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/subscribers.h"
#include "base/time.h"
#include "store/replication/membership.h"
#include "store/replication/roster.h"

namespace coracle::store {

class MemberDesk {
 public:
  // A request goes into the log under its sequence number.
  Handle wait(uint64_t sequence, Callback<Result<>> done, Mono now);
  Handle wait_for_leader(raft::NodeId leader, Callback<Result<>> done, Mono now);

  // Outcomes are kept until they are delivered: waiters may ask again from inside.
  void answer(uint64_t sequence, Result<> outcome);
  Handle refuse(Callback<Result<>> done, Error error);
  void leader_is(raft::NodeId leader);
  void expire(Mono now);
  void end(const Error& error);
  bool has_answers() const { return !answers_.empty(); }
  void deliver();

  Subscribers<> standing;
  Subscribers<std::string_view> heartbeats;
  Subscribers<const std::string&> damaged_rows;

 private:
  struct Waiting {
    Callback<Result<>> done;
    raft::NodeId leader = raft::kNobody;  // a transfer: waits for it to lead
    Mono since;
  };
  struct Answer {
    Callback<Result<>> done;
    Result<> outcome;
  };
  std::map<uint64_t, Waiting> waiting_;  // transfers from the top of the numbers
  uint64_t next_transfer_ = UINT64_MAX;
  std::vector<Answer> answers_;
};

}  // namespace coracle::store
