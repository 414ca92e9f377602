// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps an annotation of this Node equal to the virtual addresses that it holds. The election never
// waits for it.
#pragma once

#include <set>
#include <string>

#include "api/client.h"
#include "api/writer.h"
#include "base/ip.h"
#include "port/clock.h"

namespace coracle::proxy {

class VipReporter final {
 public:
  // Between two writes, so that an address that keeps moving does not wear the flash.
  static constexpr Duration kInterval = seconds(10);

  VipReporter(api::Client& client,
              port::Clock& clock,
              std::string node_name,
              std::string_view annotation);
  VipReporter(const VipReporter&) = delete;
  VipReporter& operator=(const VipReporter&) = delete;

  void set_holding(const Ip& address, bool holds);

 private:
  void on_change(const api::Change& change);
  void reconcile();
  std::string value() const;
  bool needs_write() const;
  void schedule();

  api::Client& client_;
  port::Clock& clock_;
  const std::string node_name_;
  const std::string annotation_;
  std::multiset<Ip> held_;  // An address that changes its link may be held on both for a moment.
  api::Writer writer_{client_, clock_, {{kInterval, kInterval}}, {this, &VipReporter::reconcile}};
  Handle subscription_;
};

}  // namespace coracle::proxy
