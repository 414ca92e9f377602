// SPDX-License-Identifier: GPL-2.0-or-later
// Durations as Go writes them, and the parts of times.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "base/bytes.h"
#include "base/time.h"
#include "base/timestamp.h"
#include "cel/lexer.h"
#include "cel/library.h"
#include "cel/time_zones.h"

namespace coracle::cel {
namespace {

constexpr int64_t kSecond = 1'000'000'000;
constexpr int64_t kDay = 86'400;  // seconds

int64_t floor_divide(int64_t a, int64_t b) {
  return a / b - (a % b < 0 ? 1 : 0);
}

const TimeZones* named_zones = nullptr;

// "+02:00", "-7:30", in seconds east of Greenwich.
std::optional<int64_t> parse_offset(std::string_view zone) {
  const bool west = zone.starts_with('-');
  if (west || zone.starts_with('+')) zone.remove_prefix(1);
  const size_t colon = zone.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const auto hours = parse_unsigned(zone.substr(0, colon));
  const auto minutes = parse_unsigned(zone.substr(colon + 1));
  if (!hours || !minutes || *hours > 9999 || *minutes > 9999) return std::nullopt;
  return static_cast<int64_t>(*hours * 60 + *minutes) * (west ? -60 : 60);
}

// All servers of a cluster must come to the same value, so "Local" is UTC, as in a container.
std::optional<int64_t> zone_offset(Evaluation& evaluation, std::string_view zone, int64_t at) {
  constexpr size_t kLookupCost = 50;  // it may read a file
  if (zone.empty() || zone == "UTC" || zone == "Local") return 0;
  if (zone.find(':') != std::string_view::npos) return parse_offset(zone);
  evaluation.charge(kLookupCost);
  const TimeZone* const found = named_zones == nullptr ? nullptr : named_zones->find(zone);
  return found == nullptr ? std::nullopt : std::optional(found->offset_at(at));
}

// Takes the longest prefix whose characters all belong off the text.
std::string_view take_while(std::string_view& text, bool (*belongs)(char)) {
  const auto size = static_cast<size_t>(std::ranges::find_if_not(text, belongs) - text.begin());
  return std::exchange(text, text.substr(size)).substr(0, size);
}

}  // namespace

void use_time_zones(const TimeZones* zones) {
  named_zones = zones;
}

// kube-openapi strfmt.ParseDuration: numbers with units anywhere in the text.
bool parse_schema_duration(std::string_view text, int64_t& ns) {
  if (const std::optional<Duration> as_in_go = parse_duration(text)) {
    ns = as_in_go->ns;
    return true;
  }
  struct Unit {
    std::string_view names;
    std::string_view prefix;
    int64_t ns;
  };
  constexpr Unit kUnits[] = {{"ns", "nano", 1},
                             {"us,\u00b5s", "micro", 1000},
                             {"ms", "milli", 1'000'000},
                             {"s", "sec", kSecond},
                             {"m", "min", 60 * kSecond},
                             {"h,hr", "hour", 3600 * kSecond},
                             {"d", "day", kDay * kSecond},
                             {"w,wk", "week", 7 * kDay * kSecond}};
  const auto take = [&text](bool (*belongs)(char)) { return take_while(text, belongs); };
  bool found = false;
  uint64_t sum = 0;  // overflows as Go's does
  while (take([](char c) { return !is_digit(c); }), !text.empty()) {
    const std::optional<int64_t> count = parse_signed(take(is_digit));
    take([](char c) { return c == ' ' || c == '\t' || c == '\n'; });
    const std::string name = lower_case(take([](char c) {
      return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '\xC2' || c == '\xB5';
    }));
    for (const Unit& unit : kUnits) {
      if (name.empty() ||
          (std::ranges::count(split(unit.names, ','), name) == 0 && !name.starts_with(unit.prefix)))
        continue;
      if (!count) return false;
      found = true;
      sum += static_cast<uint64_t>(*count) * static_cast<uint64_t>(unit.ns);
    }
  }
  ns = static_cast<int64_t>(sum);
  return found;
}

Value make_time(int64_t seconds, int64_t nanos) {
  constexpr int64_t kLast = 253'402'300'799;
  const int64_t carry = floor_divide(nanos, kSecond);
  if (seconds < kFirstTime - carry || seconds > kLast - carry) return error("timestamp overflow");
  Value out = integer(seconds + carry, Type::kTime);
  out.size = static_cast<uint32_t>((nanos % kSecond + kSecond) % kSecond);
  return out;
}

Value parse_time(std::string_view text) {
  // Go's parser also takes an hour of one digit, and a comma before the fraction.
  std::string strict(text);
  if (strict.size() > 12 && strict[12] == ':') strict.insert(11, 1, '0');
  if (strict.size() > 19 && strict[19] == ',') strict[19] = '.';
  const std::optional<Timestamp> at = parse_timestamp(strict);
  if (!at) return {};
  Value out = make_time(at->seconds, at->nanos);
  if (!out.failed() && is_digit(text.back()))
    out.east_minutes =
        static_cast<int16_t>(parse_offset(text.substr(text.size() - 6)).value_or(0) / 60);
  return out;
}

std::string time_text(const Value& time) {
  const int east = time.east_minutes;
  std::string out = write_timestamp({time.integer + int64_t{east} * 60, time.size}, 9);
  out.erase(out.find_last_not_of("0Z") + 1);
  if (out.ends_with('.')) out.pop_back();
  if (east == 0) return out += 'Z';
  char zone[16];
  static_cast<void>(std::snprintf(zone, sizeof zone, "%c%02d:%02d", east < 0 ? '-' : '+',
                                  std::abs(east) / 60, std::abs(east) % 60));
  return out += zone;
}

Value time_arithmetic(Op op, const Value& a, const Value& b) {
  if (op == Op::kSubtract && a.type == b.type) {
    int64_t ns = 0;
    const bool over = __builtin_mul_overflow(a.integer - b.integer, kSecond, &ns) ||
                      __builtin_add_overflow(ns, int64_t{a.size} - int64_t{b.size}, &ns);
    return over ? error("duration overflow") : integer(ns, Type::kDuration);
  }
  if (op == Op::kAdd && a.type == Type::kDuration) return time_arithmetic(op, b, a);
  if (b.type != Type::kDuration || (op != Op::kAdd && op != Op::kSubtract))
    return error(kNoOverload);
  const int64_t sign = op == Op::kAdd ? 1 : -1;
  Value out =
      make_time(a.integer + sign * (b.integer / kSecond), a.size + sign * (b.integer % kSecond));
  out.east_minutes = a.east_minutes;
  return out;
}

// As upstream: the seconds as a double, with the fewest digits that read back the same.
std::string duration_text(int64_t ns) {
  const int64_t whole = ns / kSecond;
  const double value = static_cast<double>(whole) + static_cast<double>(ns % kSecond) / 1e9;
  char text[48];
  for (int digits = 0; digits <= 26; ++digits) {
    static_cast<void>(std::snprintf(text, sizeof text, "%.*f", digits, value));
    if (std::strtod(text, nullptr) == value) break;
  }
  return join({text, "s"});
}

Value time_part(Evaluation& evaluation, const Value* arguments, char which) {
  const Value& time = arguments[0];
  if (time.type == Type::kDuration) {
    const int64_t unit = which == 'h' ? 3'600'000 : which == 'm' ? 60'000 : which == 's' ? 1000 : 1;
    return integer(time.integer / 1'000'000 / unit);
  }
  const std::string_view zone = arguments[1].type == Type::kString ? arguments[1].text() : "";
  const std::optional<int64_t> east = zone_offset(evaluation, zone, time.integer);
  if (!east) return evaluation.fail({"unknown time zone ", zone});
  const int64_t day = floor_divide(time.integer + *east, kDay);
  const int64_t second = time.integer + *east - day * kDay;
  const std::chrono::sys_days today{std::chrono::days(day)};
  const std::chrono::year_month_day date(today);
  switch (which) {
    case 'Y':
      return integer(int{date.year()});
    case 'M':
      return integer(unsigned{date.month()} - 1);
    case 'D':
      return integer(unsigned{date.day()});
    case 'd':
      return integer(unsigned{date.day()} - 1);
    case 'w':
      return integer(std::chrono::weekday(today).c_encoding());
    case 'y':
      return integer((today - std::chrono::sys_days(date.year() / 1 / 1)).count());
    case 'h':
      return integer(second / 3600);
    case 'm':
      return integer(second / 60 % 60);
    case 's':
      return integer(second % 60);
    default:
      return integer(time.size / 1'000'000);
  }
}

}  // namespace coracle::cel
