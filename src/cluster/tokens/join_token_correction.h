// SPDX-License-Identifier: GPL-2.0-or-later
// A join token that was created before the servers learned the date would expire the moment they
// do. This moves its expiry by as much as the cluster time has stepped.
#pragma once

#include <cstdint>
#include <memory>

#include "api/client.h"
#include "base/backoff.h"
#include "base/time.h"
#include "port/clock.h"

namespace coracle::cluster {

class JoinTokenCorrection final : port::Alarm {
 public:
  JoinTokenCorrection(api::Client& client, port::Clock& clock)
      : client_(client),
        clock_(clock),
        timer_(clock.timer(*this)),
        since_version_(client.state().version()) {}
  JoinTokenCorrection(const JoinTokenCorrection&) = delete;
  JoinTokenCorrection& operator=(const JoinTokenCorrection&) = delete;

  // After a step from an estimate to `now`. Every server may try; the first one succeeds.
  void on_date_learned(Wall now, Duration step);

 private:
  void on_alarm(port::Timer&) override;
  void correct();

  api::Client& client_;
  port::Clock& clock_;
  std::unique_ptr<port::Timer> timer_;
  Backoff backoff_{seconds(1), minutes(2)};
  Wall estimate_;  // at the step
  Duration step_;
  const uint64_t since_version_;  // older tokens may have expired while the servers were off
  Handle calls_;
};

}  // namespace coracle::cluster
