// SPDX-License-Identifier: GPL-2.0-or-later
// Makes quarantined objects known through the API, with an Event and a metric. It also completes
// the deletion of a Pod that the node agent skips. It is awake only after a death of the daemon.
#pragma once

#include <memory>
#include <string>

#include "api/client.h"
#include "api/event_recorder.h"
#include "api/writer.h"

namespace coracle::cluster {

class QuarantineReport final {
 public:
  // Null if there is nothing to report. The state of `client` must be complete.
  static std::unique_ptr<QuarantineReport> start(api::Client& client,
                                                 port::Clock& clock,
                                                 port::Random& random,
                                                 const std::string& node);
  QuarantineReport(api::Client& client,
                   port::Clock& clock,
                   port::Random& random,
                   const std::string& node);
  QuarantineReport(const QuarantineReport&) = delete;
  QuarantineReport& operator=(const QuarantineReport&) = delete;

 private:
  void on_change(const api::Change& change);
  void report();
  void delete_pod(const api::Object& pod);

  api::Client& client_;
  port::Clock& clock_;
  const std::string node_;
  const Mono started_;
  api::EventRecorder events_;
  // The first Events may find no leader, and each expires after an hour.
  api::Writer writer_{
      client_, clock_, {{seconds(2), minutes(30)}}, {this, &QuarantineReport::report}};
  std::vector<std::string> uids_;  // of the objects that were reported last
  Handle subscription_;
};

}  // namespace coracle::cluster
