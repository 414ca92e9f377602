// SPDX-License-Identifier: GPL-2.0-or-later
// Reports cluster IPs, node ports and Pod networks that several objects hold, in the log and as
// Events. It looks when the server starts, and again as long as it finds some.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apiserver/exchange.h"

namespace coracle::apiserver {

class DuplicateReport final : port::Alarm {
 public:
  explicit DuplicateReport(Parts& parts);
  ~DuplicateReport();
  DuplicateReport(const DuplicateReport&) = delete;
  DuplicateReport& operator=(const DuplicateReport&) = delete;

  void start();

 private:
  class EventWrite;
  struct Finding {
    const api::Kind* kind = nullptr;
    std::string owner;  // "namespace/name", or a name
    std::string_view reason;
    std::string message;
  };
  void on_alarm(port::Timer& timer) override;
  std::vector<Finding> find() const;
  void write_event(const Finding& finding);

  Parts& parts_;
  std::unique_ptr<port::Timer> timer_;
  std::vector<std::unique_ptr<EventWrite>> writes_;
};

}  // namespace coracle::apiserver
