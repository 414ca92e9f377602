// SPDX-License-Identifier: GPL-2.0-or-later
// Repairs cluster IPs, node ports and Pod ranges that an earlier release gave to several objects.
// The oldest keeps the value, and each other gets a new one and an Event. It looks when the server
// starts, and again as long as it finds some.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apiserver/exchange.h"

namespace coracle::apiserver {

class DuplicateRepair final : port::Alarm {
 public:
  explicit DuplicateRepair(Parts& parts);
  ~DuplicateRepair();
  DuplicateRepair(const DuplicateRepair&) = delete;
  DuplicateRepair& operator=(const DuplicateRepair&) = delete;

  void start();

 private:
  class Write;
  struct Finding {
    api::ObjectRef object;  // that gives way
    std::string_view reason;
    std::string message;
    std::string value;  // the address or port; empty for a Node
  };

  void on_alarm(port::Timer& timer) override;
  void on_confirmed(const Result<>& outcome);
  std::vector<Finding> find() const;
  void find_ranges(std::vector<Finding>& findings) const;
  Result<std::string> patch_for(const Finding& finding);
  void repair(const Finding& finding);
  void write_event(const Finding& finding);
  Request& new_write(const api::Kind& kind, std::string_view ns, Verb verb);

  Parts& parts_;
  std::unique_ptr<port::Timer> timer_;
  std::vector<std::unique_ptr<Write>> writes_;
  Handle confirmation_;
};

}  // namespace coracle::apiserver
