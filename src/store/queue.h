// SPDX-License-Identifier: GPL-2.0-or-later
// Proposals that wait for the log, in order. Lazy ones may wait a while for company; a proposal
// that may not takes all before it along.
#pragma once

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/time.h"
#include "raft/payload.h"
#include "store/store.h"

namespace coracle::store {

struct Pending {
  Proposal proposal;      // of this member; of another one only the claims and `contended`
  raft::Payload foreign;  // or, on the leader, of another one: the encoded mutation
  OutcomeCallback done;   // empty if it is foreign
  Mono arrived;
  bool lazy = false;

  // Of its entry, apart from a bounded rest. The name is in the key as well as in the text.
  size_t bytes() const { return foreign.size() + proposal.name.size() + proposal.text.size(); }
};

class ProposalQueue {
 public:
  bool full() const { return pending_.size() >= limits::kProposalsMax; }
  bool empty() const { return pending_.empty(); }
  const Pending& front() const { return pending_.front(); }

  void push(Pending pending) {
    urgent_ += pending.lazy ? 0 : 1;
    pending_.push_back(std::move(pending));
  }
  Pending pop() {
    Pending first = std::move(pending_.front());
    pending_.pop_front();
    urgent_ -= first.lazy ? 0 : 1;
    return first;
  }
  // Takes out those for which `matches` says true.
  template <class F>
  std::vector<Pending> take_if(F&& matches) {
    std::vector<Pending> taken;
    if (std::ranges::none_of(pending_, matches)) return taken;
    for (size_t left = pending_.size(); left > 0; --left) {
      Pending pending = pop();
      matches(pending) ? taken.push_back(std::move(pending)) : push(std::move(pending));
    }
    return taken;
  }
  // When the first batch may wait no longer.
  Mono due() const {
    constexpr size_t kLazyBatchMax = 64;  // Each holds a place among the writes in progress.
    return urgent_ > 0 || pending_.size() >= kLazyBatchMax
               ? Mono{0}
               : pending_.front().arrived + limits::kLazyWriteDelayMax;
  }

 private:
  std::deque<Pending> pending_;
  size_t urgent_ = 0;
};

}  // namespace coracle::store
