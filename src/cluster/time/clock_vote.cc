// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/time/clock_vote.h"

#include <algorithm>
#include <vector>

#include "base/bytes.h"

namespace coracle::cluster {

namespace {

constexpr size_t kReportBytes = 16;
constexpr uint64_t kReportSecondsMax = 8'000'000'000;  // in 2223; sums stay within Wall

std::optional<Wall> reported_time(const char* bytes) {
  const uint64_t ns = get_u64(bytes);
  if (ns == 0 || ns / 1'000'000'000 > kReportSecondsMax) return std::nullopt;
  return Wall{static_cast<int64_t>(ns)};
}

}  // namespace

ClockReport ClockReport::after(Duration elapsed) const {
  ClockReport later;
  if (clock) later.clock = *clock + elapsed;
  if (estimate) later.estimate = *estimate + elapsed;
  return later;
}

std::string ClockReport::encode() const {
  std::string bytes;
  put_u64(bytes, static_cast<uint64_t>(clock.value_or(Wall{}).ns));
  put_u64(bytes, static_cast<uint64_t>(estimate.value_or(Wall{}).ns));
  return bytes;
}

std::optional<ClockReport> ClockReport::decode(std::string_view bytes) {
  if (bytes.size() < kReportBytes) return std::nullopt;
  return ClockReport{reported_time(bytes.data()), reported_time(bytes.data() + 8)};
}

ClockVote vote(std::span<const ClockReport> reports, size_t servers) {
  // An estimate misses the time that its server was off, so the latest is the best.
  std::optional<Wall> estimate;
  std::vector<Wall> clocks;
  for (const ClockReport& report : reports) {
    estimate = std::max(estimate, report.estimate);
    if (report.clock) clocks.insert(std::ranges::upper_bound(clocks, *report.clock), *report.clock);
  }
  if (clocks.empty()) return {estimate, false};
  // The median; of two in the middle, the one that continues the estimate.
  const Wall low = clocks[(clocks.size() - 1) / 2];
  const Wall high = clocks[clocks.size() / 2];
  if (!estimate) return {low, true};
  const Wall median = time_between(high, *estimate) < time_between(low, *estimate) ? high : low;
  const bool is_unconfirmed = clocks.size() == 1 && servers > 1;
  if (is_unconfirmed && time_between(median, *estimate) > kLargeClockError)
    return {estimate, false};
  return {median, true};
}

}  // namespace coracle::cluster
