// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/sim/timeline.h"

#include <algorithm>

#include "base/assert.h"

namespace coracle::port_sim {

void Event::schedule(Mono at) {
  cancel();
  place_ = {std::max(at.ns, timeline_.now_.ns), timeline_.sequence_++};
  timeline_.events_.emplace(place_, this);
  scheduled_ = true;
}

void Event::cancel() {
  if (!scheduled_) return;
  timeline_.events_.erase(place_);
  scheduled_ = false;
}

// A turn takes a microsecond, so turn ends that always ask again cannot stop time.
bool Timeline::step() {
  if (idle()) return false;
  turns_++;
  if (!turn_ends_.empty()) {
    now_ = now_ + nanoseconds(1000);
  } else {
    now_.ns = std::max(now_.ns, events_.begin()->first.first);
  }
  const auto first = events_.begin();
  if (first != events_.end() && first->first.first <= now_.ns) {
    Event* event = first->second;
    events_.erase(first);
    event->scheduled_ = false;
    event->fire();
  }
  turn_ends_.run();
  return true;
}

Mono Timeline::next_event() const {
  ASSERT(!idle());
  return turn_ends_.empty() ? Mono{events_.begin()->first.first} : now_;
}

void Timeline::skip_to(Mono at) {
  if (at > now_) now_ = at;
}

void Timeline::at_turn_end(port::TurnEnd& what) {
  turn_ends_.add(what);
}

}  // namespace coracle::port_sim
