// SPDX-License-Identifier: GPL-2.0-or-later
// A join token that was created before the servers learned the date would expire the moment they
// do. This moves its expiry by as much as the cluster time has stepped.
#pragma once

#include <cstdint>
#include <set>

#include "api/client.h"
#include "api/writer.h"
#include "base/time.h"
#include "port/clock.h"

namespace coracle::cluster {

class JoinTokenCorrection final {
 public:
  JoinTokenCorrection(api::Client& client, port::Clock& clock)
      : client_(client),
        clock_(clock),
        since_version_(client.state().version()) {}
  JoinTokenCorrection(const JoinTokenCorrection&) = delete;
  JoinTokenCorrection& operator=(const JoinTokenCorrection&) = delete;

  // After a step from an estimate to `now`. Every server may try; the first one succeeds.
  void on_date_learned(Wall now, Duration step);

 private:
  void correct();

  api::Client& client_;
  port::Clock& clock_;
  Mono watch_until_;
  std::set<uint64_t> corrected_;  // the versions that its own writes have made
  Wall estimate_;                 // at the step
  Duration step_;
  const uint64_t since_version_;  // older tokens may have expired while the servers were off
  api::Writer writer_{
      client_, clock_, {{seconds(1), minutes(2)}}, {this, &JoinTokenCorrection::correct}};
};

}  // namespace coracle::cluster
