// SPDX-License-Identifier: GPL-2.0-or-later
// Durations as Go writes them, and the parts of times.
#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/bytes.h"
#include "base/time.h"
#include "base/timestamp.h"
#include "cel/lexer.h"
#include "cel/library.h"
#include "cel/words.h"

namespace coracle::cel {
namespace {

constexpr int64_t kSecond = 1'000'000'000;
constexpr int64_t kDay = 86'400;  // seconds

int64_t floor_divide(int64_t a, int64_t b) {
  return a / b - (a % b < 0 ? 1 : 0);
}

// "UTC", "+02:00", "-07:30"; names of places need a database that devices do not have.
bool parse_zone(std::string_view zone, int64_t& ns) {
  ns = 0;
  if (zone == "UTC" || zone == "Z" || zone.empty()) return true;
  const bool west = zone.front() == '-';
  if (west || zone.front() == '+') zone.remove_prefix(1);
  if (zone.size() != 5 || zone[2] != ':') return false;
  const auto hours = parse_unsigned(zone.substr(0, 2));
  const auto minutes = parse_unsigned(zone.substr(3));
  if (!hours || !minutes || *hours > 23 || *minutes > 59) return false;
  ns = static_cast<int64_t>(*hours * 60 + *minutes) * 60 * kSecond * (west ? -1 : 1);
  return true;
}

}  // namespace

bool parse_duration(std::string_view text, int64_t& ns) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  double sum = 0;  // exact enough: 2^53 nanoseconds are 104 days, then it rounds
  if (text.empty()) return false;
  for (bool more = text != "0"; more; more = !text.empty()) {
    size_t at = 0;
    size_t digits = 0;
    double value = 0;
    double scale = 0;  // of the digits behind the point
    for (; at < text.size() && (is_digit(text[at]) || (text[at] == '.' && scale == 0)); ++at) {
      if (text[at] == '.') {
        scale = 1;
        continue;
      }
      ++digits;
      value = value * 10 + (text[at] - '0');
      scale *= 10;
    }
    const size_t end = std::min(text.find_first_of("0123456789.", at), text.size());
    const char unit =
        letter_of(" ns=n us=u \xC2\xB5s=u ms=l s=s m=m h=h", text.substr(at, end - at));
    const double size = unit == 'n'   ? 1
                        : unit == 'u' ? 1e3
                        : unit == 'l' ? 1e6
                        : unit == 's' ? 1e9
                        : unit == 'm' ? 60e9
                                      : 3600e9;
    if (digits == 0 || unit == '\0') return false;
    sum += value * size / std::max(scale, 1.0);
    text.remove_prefix(end);
  }
  if (sum > 9.2e18) return false;
  ns = static_cast<int64_t>(negative ? -sum : sum);
  return true;
}

// kube-openapi strfmt.ParseDuration: numbers with units anywhere in the text.
bool parse_schema_duration(std::string_view text, int64_t& ns) {
  if (parse_duration(text, ns)) return true;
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
  const auto take = [&text](auto belongs) {
    const auto size = static_cast<size_t>(std::ranges::find_if_not(text, belongs) - text.begin());
    return std::exchange(text, text.substr(size)).substr(0, size);
  };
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
  constexpr int64_t kFirst = -62'135'596'800;
  constexpr int64_t kLast = 253'402'300'799;
  const int64_t carry = floor_divide(nanos, kSecond);
  if (seconds < kFirst - carry || seconds > kLast - carry) return error("timestamp overflow");
  Value out = integer(seconds + carry, Type::kTime);
  out.size = static_cast<uint32_t>((nanos % kSecond + kSecond) % kSecond);
  return out;
}

Value parse_time(std::string_view text) {
  const std::optional<Timestamp> at = parse_timestamp(text);
  if (!at) return {};
  Value out = make_time(at->seconds, at->nanos);
  int64_t east = 0;
  if (!out.failed() && is_digit(text.back()) && parse_zone(text.substr(text.size() - 6), east))
    out.east_minutes = static_cast<int16_t>(east / kSecond / 60);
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

std::string duration_text(int64_t ns) {
  char text[40];
  const uint64_t size = ns < 0 ? 0 - static_cast<uint64_t>(ns) : static_cast<uint64_t>(ns);
  const int length = std::snprintf(text, sizeof text, "%s%llu.%09llu", ns < 0 ? "-" : "",
                                   static_cast<unsigned long long>(size / kSecond),
                                   static_cast<unsigned long long>(size % kSecond));
  std::string out(text, static_cast<size_t>(length));
  out.erase(out.find_last_not_of('0') + 1);
  if (out.back() == '.') out.pop_back();
  return out += 's';
}

Value time_part(Evaluation&, const Value* arguments, char which) {
  if (arguments[0].type == Type::kDuration) {
    const int64_t unit = which == 'h' ? 3'600'000 : which == 'm' ? 60'000 : which == 's' ? 1000 : 1;
    return integer(arguments[0].integer / 1'000'000 / unit);
  }
  int64_t east = 0;
  if (arguments[1].type == Type::kString && !parse_zone(arguments[1].text(), east))
    return error("unknown time zone");
  const Value local = make_time(arguments[0].integer + east / kSecond, arguments[0].size);
  if (local.failed()) return local;
  struct Part {  // where it stands in 2006-01-02T15:04:05.000
    char which;
    uint8_t at;
    uint8_t size;
    uint8_t first;
  };
  constexpr Part kParts[] = {{'Y', 0, 4, 0},  {'M', 5, 2, 1},  {'D', 8, 2, 0},  {'d', 8, 2, 1},
                             {'h', 11, 2, 0}, {'m', 14, 2, 0}, {'s', 17, 2, 0}, {'f', 20, 3, 0}};
  std::string date = write_timestamp({local.integer, local.size}, 9);
  for (const Part& part : kParts) {
    if (part.which == which)
      return integer(parse_signed(std::string_view(date).substr(part.at, part.size)).value_or(0) -
                     part.first);
  }
  const int64_t day = floor_divide(local.integer, kDay);
  if (which == 'w') return integer(((day + 4) % 7 + 7) % 7);
  date.replace(4, std::string::npos, "-01-01T00:00:00Z");
  return integer(day - floor_divide(parse_time(date).integer, kDay));
}

}  // namespace coracle::cel
