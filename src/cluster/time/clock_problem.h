// SPDX-License-Identifier: GPL-2.0-or-later
// What `coracle status` and the log say about a wrong clock: the cause and the remedy.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"

namespace coracle::cluster {

struct ClockState {
  Wall wall;
  std::optional<Wall> judged;  // SavedTime::judge()
  Wall cluster_time;
  bool from_clock = false;          // the cluster time is not just an estimate
  std::optional<Wall> jumped_from;  // the cluster time before a long step forward
};

std::string describe_clock_problem(const ClockState& state);  // empty: there is none
// The same for an agent, which knows the servers' time only as a number.
std::string describe_clock_difference(Wall wall, Wall servers_time);

// The answer to the control command "clock": a line with the time, and one with any problem.
std::string clock_status_text(Wall cluster_time, std::string_view problem);
std::optional<Wall> time_in_clock_status(std::string_view text);

}  // namespace coracle::cluster
