// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/api/stop_signal.h"

#include "base/bytes.h"

namespace coracle::node {
namespace {

// In the order of their numbers, from 1. A comma separates synonyms.
constexpr std::string_view kNames =
    "hup int quit ill trap abrt,iot bus fpe kill usr1 segv usr2 pipe alrm term stkflt chld,cld "
    "cont "
    "stop tstp ttin ttou urg xcpu xfsz vtalrm prof winch io,poll pwr sys";
constexpr int64_t kRealTimeMin = 34;  // as Docker and containerd count
constexpr int64_t kRealTimeMax = 64;

std::optional<int> in_range(std::optional<int64_t> number, int64_t least) {
  if (!number || *number < least || *number > kRealTimeMax) return std::nullopt;
  return static_cast<int>(*number);
}

std::optional<int> real_time_signal(int64_t base, std::string_view offset) {
  if (offset.empty()) return static_cast<int>(base);
  const uint64_t distance = parse_unsigned(offset.substr(1)).value_or(UINT64_MAX);
  if (distance > kRealTimeMax || (offset[0] != '+' && offset[0] != '-')) return std::nullopt;
  return in_range(base + (offset[0] == '+' ? 1 : -1) * static_cast<int64_t>(distance),
                  kRealTimeMin);
}

}  // namespace

std::optional<int> parse_stop_signal(std::string_view name) {
  const std::string lower = lower_case(trim(name));
  if (lower.empty()) return kDefaultStopSignal;
  const std::string_view word = std::string_view(lower).substr(lower.starts_with("sig") ? 3 : 0);
  if (word.starts_with("rtmin")) return real_time_signal(kRealTimeMin, word.substr(5));
  if (word.starts_with("rtmax")) return real_time_signal(kRealTimeMax, word.substr(5));
  int number = 0;
  for (const std::string_view synonyms : split(kNames, ' ')) {
    ++number;
    if (has_word(synonyms, ',', word)) return number;
  }
  return in_range(parse_signed(lower), 1);
}

}  // namespace coracle::node
