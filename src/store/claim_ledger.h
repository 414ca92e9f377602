// SPDX-License-Identifier: GPL-2.0-or-later
// The claims (store.h) that the leader has granted to recent log entries.
//
// The ledger is neither replicated nor stored. An entry that commits has exactly the predecessors
// that its leader gave it, so a check against that leader's own entries is final. A claim that is
// older than the ledger is refused, and its proposer tries again on a newer state.
#pragma once

#include <cstdint>
#include <deque>
#include <span>
#include <string_view>

#include "store/store.h"

namespace coracle::store {

class ClaimLedger {
 public:
  static constexpr size_t kGrantsMax = 4096;

  // The leader of `term` gives its next entry this index. Entries from there on were not appended.
  void continue_at(raft::Term term, raft::Index index);
  // 0 if the claims hold; otherwise the index that the proposer must apply before it tries again.
  raft::Index conflict(std::span<const Claim> claims) const;
  // The entry at `index` writes `key` and takes what it has claimed.
  void grant(std::string_view key, std::span<const Claim> claims, raft::Index index);

 private:
  struct Grant {
    size_t name_hash = 0;  // a collision only costs a retry
    int64_t amount = 0;
    raft::Index index = 0;
  };
  void add(std::string_view name, int64_t amount, raft::Index index);

  raft::Term term_ = 0;
  raft::Index floor_ = 0;  // all grants after this index are known
  std::deque<Grant> grants_;
};

}  // namespace coracle::store
