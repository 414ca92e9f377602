// SPDX-License-Identifier: GPL-2.0-or-later
// How a device that `coracle node retire` resets says that it has finished. Its daemon has ended by
// then, so it records an Event with credentials that it has kept in memory.
#pragma once

#include <string>
#include <vector>

#include "cli/reset/device_reset.h"
#include "http/tls/tls.h"
#include "port/linux/machine.h"

namespace coracle::cli {

inline constexpr std::string_view kResetDoneReason = "DeviceReset";
inline constexpr std::string_view kResetUnclearedReason = "DeviceResetWithoutDiscard";
std::string reset_event_path(std::string_view retirement);

class ResetReport {
 public:
  static Result<ResetReport> prepare(port::Disk& disk, const Config& config);
  Result<> send(const Result<ResetOutcome>& outcome) const;

 private:
  std::string retirement_;
  std::string node_;
  std::vector<port::Endpoint> servers_;
  http::TlsClientOptions tls_;
};

}  // namespace coracle::cli
