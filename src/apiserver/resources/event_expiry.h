// SPDX-License-Identifier: GPL-2.0-or-later
// Events are kept for an hour after they were last seen (kube-apiserver --event-ttl). Looked at
// every few minutes, so that an idle cluster is not woken and the deletes of a while share their
// log appends.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apiserver/exchange.h"
#include "port/clock.h"
#include "store/store.h"

namespace coracle::apiserver {

class EventExpiry final : port::Alarm {
 public:
  explicit EventExpiry(Parts& parts);
  EventExpiry(const EventExpiry&) = delete;
  EventExpiry& operator=(const EventExpiry&) = delete;
  void start();

 private:
  void on_alarm(port::Timer& timer) override;

  Parts& parts_;
  std::unique_ptr<port::Timer> timer_;
  Mono started_at_;
  std::string scanned_to_;               // storage key; empty between scans
  std::vector<api::ObjectRef> expired_;  // found by this scan, and not yet deleted
};

}  // namespace coracle::apiserver
