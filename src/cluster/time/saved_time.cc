// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/time/saved_time.h"

#include <algorithm>
#include <vector>

#include "base/bytes.h"
#include "cluster/time/clock_vote.h"

namespace coracle::cluster {

namespace {

constexpr Duration kDriftMax = minutes(30 * 24 * 60);   // of the monotonic clock, over all runs
constexpr Wall kLatestTime = unix_time(7'258'118'400);  // 2200; a CA's life must fit after it

std::string with_checksum(const std::string& line) {
  return join({line, "\n", std::to_string(crc32c(line)), "\n"});
}

std::optional<Wall> parse_saved(std::string_view text) {
  const std::optional<Wall> time = parse_rfc3339(text);
  return time && *time < kLatestTime ? time : std::nullopt;
}

}  // namespace

SavedTime SavedTime::after(Duration elapsed) const {
  SavedTime later{estimate, floor, minimum + elapsed};
  if (estimate) later.estimate = *estimate + elapsed;
  if (floor) later.floor = *floor + elapsed;
  return later;
}

std::optional<Wall> SavedTime::judge(Wall wall, Wall build_date) const {
  if (wall < build_date || wall >= kLatestTime || wall + kDriftMax < minimum) return std::nullopt;
  // Far below the floor and yet possible: the floor came from a clock that was ahead.
  if (floor && wall < *floor && *floor - wall <= kLargeClockError) return floor;
  return wall;
}

std::string SavedTime::text() const {
  return with_checksum(rfc3339(*estimate)) +
         with_checksum(join({rfc3339(floor.value_or(minimum)), " ", rfc3339(minimum)}));
}

// Release 0.1.0 wrote only the first line.
SavedTime SavedTime::parse(std::string_view text) {
  const std::vector<std::string_view> lines = split(trim(text), '\n');
  for (size_t at = 1; at < lines.size(); at += 2) {
    if (lines[at] != std::to_string(crc32c(lines[at - 1]))) return {};
  }
  SavedTime saved;
  if (!lines.empty()) saved.estimate = parse_saved(lines[0]);
  if (lines.size() < 4) return saved;
  const std::vector<std::string_view> bounds = split(lines[2], ' ');
  if (bounds.size() != 2) return saved;
  if (saved.estimate) saved.floor = parse_saved(bounds[0]);
  saved.minimum = parse_saved(bounds[1]).value_or(Wall{});
  return saved;
}

}  // namespace coracle::cluster
