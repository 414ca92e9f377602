// SPDX-License-Identifier: GPL-2.0-or-later
// A pass over stored objects, such as a controller's over all Pods, needs a state that stands
// still, so the loop cannot take a turn in between. The state machine therefore divides every pass
// into slices of one Raft tick, and between them the member sends its heartbeats.
#pragma once

#include "base/callback.h"
#include "base/time.h"
#include "port/clock.h"

namespace coracle::store {

// Called from inside a read: it must neither change the state nor read it.
using SliceCallback = Callback<>;

class ReadSlices {
 public:
  explicit ReadSlices(const port::Clock& clock) : clock_(clock) {}

  void listen(SliceCallback on_end, Duration length) {
    on_end_ = std::move(on_end);
    length_ = length;
  }

  // For each object that is read. Only the wall clock advances within a turn; if it is set
  // meanwhile, a slice ends early.
  void count_read() {
    ++reads_;
    if (!on_end_.is_pending()) return;
    const Wall wall = clock_.wall();
    const bool is_new_turn = clock_.now() != turn_;
    if (!is_new_turn && wall >= start_ && wall - start_ < length_) return;
    turn_ = clock_.now();
    start_ = wall;
    if (!is_new_turn) on_end_();
  }
  uint64_t reads() const { return reads_; }

 private:
  const port::Clock& clock_;
  SliceCallback on_end_;
  Duration length_;
  Mono turn_{-1};
  Wall start_;
  uint64_t reads_ = 0;
};

}  // namespace coracle::store
