// SPDX-License-Identifier: GPL-2.0-or-later
// The life of a request: a table of stages in pipeline.cc, run in order until one answers, waits or
// fails. A write that lost a race it may run again starts over at reserve with the newer object.
// Nothing is answered from a state that is older than consistency.h demands (pipeline_waits.cc).
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

class Pipeline {
 public:
  explicit Pipeline(Parts& parts) : parts_(parts) {}
  void start(Exchange& exchange);          // from the route on
  void start_trusted(Exchange& exchange);  // user, verb, kind and name are known: from authorize on
  void start_allowed(Exchange& exchange);  // likewise, and authorized: from recall on
  void on_outcome(Exchange& exchange, Result<api::Change> outcome);
  void on_confirmed(Exchange& exchange, Result<> outcome);
  // What the exchange had pending is over; the stages after the one that waited follow.
  void go_on(Exchange& exchange, Result<> outcome);
  // Whether the state is as new as `needed`. False: the present stage runs again when it is, or the
  // whole request if the state has moved meanwhile.
  bool reach(Exchange& exchange, Freshness needed);

  // From the route on, after a wait during which kinds, credentials or rights may have changed.
  void restart(Exchange& exchange);

 private:
  void begin(Exchange& exchange);
  void run(Exchange& exchange, size_t stage);
  void run_again(Exchange& exchange);
  void refuse(Exchange& exchange, Error error);

  Parts& parts_;
};

}  // namespace coracle::apiserver
