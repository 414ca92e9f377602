// SPDX-License-Identifier: GPL-2.0-or-later
// How the servers' clocks decide the cluster time. Servers that hold the same reports come to the
// same result, so there is no leader and no log entry.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/time.h"

namespace coracle::cluster {

// Clocks that differ by less count as equal.
inline constexpr Duration kClockTolerance = minutes(1);
// A larger difference is not explained by drift, a time zone or a power cut.
inline constexpr Duration kLargeClockError = minutes(90 * 24 * 60);

struct ClockReport {
  std::optional<Wall> clock;     // unset: the clock is not set
  std::optional<Wall> estimate;  // the last cluster time plus the time run since; unset: none yet

  ClockReport after(Duration elapsed) const;
  std::string encode() const;
  static std::optional<ClockReport> decode(std::string_view bytes);
};

struct ClockVote {
  std::optional<Wall> time;  // unset: no report has a clock or an estimate
  bool from_clock = false;   // otherwise it is an estimate
};

// `reports` are those of this server and of the others that it reaches, out of `servers` in all.
ClockVote vote(std::span<const ClockReport> reports, size_t servers);

constexpr Duration time_between(Wall a, Wall b) {
  return a < b ? b - a : a - b;
}

}  // namespace coracle::cluster
