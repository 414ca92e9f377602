// SPDX-License-Identifier: GPL-2.0-or-later
// Warns once after a start if node-ip, node-interface or api-vip matches no address of the host.
// The daemon starts regardless, because a link or a lease may come late.
#pragma once

#include <memory>

#include "config/layout.h"

namespace coracle {

class AddressCheck final : port::Alarm {
 public:
  static constexpr Duration kDelay = seconds(30);

  AddressCheck(port::Clock& clock, port::Links& links, const Config& config, const Layout& layout);

 private:
  void on_alarm(port::Timer& timer) override;

  port::Links& links_;
  const Config& config_;
  const Layout& layout_;
  std::unique_ptr<port::Timer> timer_;
};

}  // namespace coracle
