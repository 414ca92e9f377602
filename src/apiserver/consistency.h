// SPDX-License-Identifier: GPL-2.0-or-later
// How new the state must be that a request is answered from. A server's state is a cache: it may be
// behind on a follower, on a leader with a slow disk, on a deposed leader and after a restart.
// Pipeline enforces what this file decides.
#pragma once

#include <cstdint>
#include <optional>

#include "apiserver/request.h"
#include "base/result.h"
#include "base/time.h"

namespace coracle::apiserver {

struct Parts;

// Each level includes those before it.
enum class Freshness : uint8_t {
  kCached,  // whatever has been applied here
  // All that this leader knew to be committed when the request arrived. Enough for a write: its
  // entry commits only if the leadership was still valid. Any other answer needs kQuorum.
  kLeader,
  kQuorum,  // every write that any server acknowledged before the request arrived (ReadIndex)
};

// Of one request, across the times that it is run.
struct Consistency {
  Freshness reached = Freshness::kCached;
  Freshness awaited = Freshness::kCached;
  raft::Term leader_term = 0;  // in which kLeader was reached
  uint64_t judged_at = 0;      // the version that the request was routed and authorized on
  Mono began;
  std::optional<Mono> deadline;  // by the parameter `timeout`
  std::optional<Error> refusal;  // held back until it is confirmed
};

// What the request needs before it is carried out.
Freshness freshness_to_run(const Parts& parts, const Request& request);
// What it needs before it is refused with `error`.
Freshness freshness_to_refuse(const Parts& parts, const Request& request, const Error& error);
// The parameter `timeout`, if it is a positive duration.
std::optional<Duration> request_timeout(const Request& request);

}  // namespace coracle::apiserver
