// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/time/clock_problem.h"

#include "base/bytes.h"
#include "cluster/time/clock_vote.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kTimeLabel = "cluster time: ";
constexpr std::string_view kSetAnyDate = "`date -u -s 'YYYY-MM-DD hh:mm:ss'`";

}  // namespace

std::string describe_clock_difference(Wall wall, Wall servers_time) {
  if (time_between(wall, servers_time) <= kClockTolerance) return {};
  return join({"the clock of this device reads ", rfc3339(wall), ", but the cluster time is ",
               rfc3339(servers_time), "; if that is right, set the clock: `date -u -s @",
               std::to_string(servers_time.seconds()), "`"});
}

std::string describe_clock_problem(const ClockState& state) {
  const std::string reads = join({"the clock of this device reads ", rfc3339(state.wall)});
  const std::string time = rfc3339(state.cluster_time);
  if (time_between(state.wall, state.cluster_time) <= kClockTolerance) {
    if (!state.jumped_from) return {};
    return join({"the clock jumped from ", rfc3339(*state.jumped_from), " to ", time,
                 ", and credentials that end before then are refused; if the date is wrong, set "
                 "it: ",
                 kSetAnyDate});
  }
  if (!state.from_clock && !state.judged)
    return join({reads, " and is not set; credentials are checked against the last known time, ",
                 time, "; set the clock: ", kSetAnyDate});
  if (!state.from_clock)
    return join({reads,
                 ", which no other server confirms; credentials are checked against the "
                 "last known time, ",
                 time, "; set the clocks of two servers: ", kSetAnyDate});
  if (state.judged && time_between(*state.judged, state.cluster_time) <= kClockTolerance)
    return join({reads, ", but has been at ", time,
                 ", which counts for credentials until the clock has caught up; if the clock is "
                 "wrong, set it: ",
                 kSetAnyDate});
  return describe_clock_difference(state.wall, state.cluster_time);
}

std::string clock_status_text(Wall cluster_time, std::string_view problem) {
  const std::string text = join({kTimeLabel, rfc3339(cluster_time), "\n"});
  return problem.empty() ? text : join({text, "clock problem: ", problem, "\n"});
}

std::optional<Wall> time_in_clock_status(std::string_view text) {
  if (!text.starts_with(kTimeLabel)) return std::nullopt;
  text.remove_prefix(kTimeLabel.size());
  return parse_rfc3339(text.substr(0, text.find('\n')));
}

}  // namespace coracle::cluster
