// SPDX-License-Identifier: GPL-2.0-or-later
// For work that covers all nodes or Pods after any of them has changed. In a large cluster they
// change all the time, so the work pauses in proportion to its size and takes many changes at once.
#pragma once

#include <memory>

#include "port/clock.h"

namespace coracle::api {

class Pacer final : port::Alarm {
 public:
  Pacer(port::Clock& clock, port::TurnEnd& work) : clock_(clock), work_(work) {}

  void request();  // The work runs at the end of this turn, or of the pause.
  // The work has run. A pause as short as that of a small cluster is left out.
  void pause(Duration length);
  bool is_pausing() const { return clock_.now() < not_before_; }

 private:
  void on_alarm(port::Timer&) override { clock_.at_turn_end(work_); }

  port::Clock& clock_;
  port::TurnEnd& work_;
  std::unique_ptr<port::Timer> timer_;  // made for the first pause
  Mono not_before_;
};

}  // namespace coracle::api
