// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/time.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/timestamp.h"

namespace coracle {

namespace {

// Takes the text up to `end` off its front.
std::string_view take_prefix(std::string_view& text, size_t end) {
  end = std::min(end, text.size());
  return std::exchange(text, text.substr(end)).substr(0, end);
}

// 0 for an unknown unit.
uint64_t unit_nanoseconds(std::string_view name, Days days) {
  constexpr uint64_t kSecond = 1'000'000'000;
  constexpr std::pair<std::string_view, uint64_t> kUnits[] = {
      {"ns", 1},         {"us", 1000},   {"\u00b5s", 1000},   {"\u03bcs", 1000},
      {"ms", 1'000'000}, {"s", kSecond}, {"m", 60 * kSecond}, {"h", 3600 * kSecond}};
  for (const auto& [each, ns] : kUnits) {
    if (each == name) return ns;
  }
  return name == "d" && days == Days::kAllowed ? 86'400 * kSecond : 0;
}

struct Civil {
  int64_t year;
  unsigned month;
  unsigned day;
};

int64_t floor_divide(int64_t a, int64_t b) {
  return a / b - (a % b < 0 ? 1 : 0);
}

// Days since 1970-01-01 in the proleptic Gregorian calendar; March-based years of 400-year eras.
int64_t days_of(Civil date) {
  const int64_t year = date.year - (date.month <= 2 ? 1 : 0);
  const int64_t era = floor_divide(year, 400);
  const int64_t year_of_era = year - era * 400;
  const int64_t month = (static_cast<int64_t>(date.month) + 9) % 12;
  const int64_t day_of_year = (153 * month + 2) / 5 + static_cast<int64_t>(date.day) - 1;
  return era * 146'097 + year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year -
         719'468;
}

Civil civil_of(int64_t days) {
  const int64_t shifted = days + 719'468;
  const int64_t era = floor_divide(shifted, 146'097);
  const int64_t day_of_era = shifted - era * 146'097;
  const int64_t year_of_era =
      (day_of_era - day_of_era / 1460 + day_of_era / 36'524 - day_of_era / 146'096) / 365;
  const int64_t day_of_year =
      day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
  const int64_t month = (5 * day_of_year + 2) / 153;
  const auto day = static_cast<unsigned>(day_of_year - (153 * month + 2) / 5 + 1);
  const auto civil_month = static_cast<unsigned>(month < 10 ? month + 3 : month - 9);
  return {year_of_era + era * 400 + (civil_month <= 2 ? 1 : 0), civil_month, day};
}

std::string format(Wall at, int digits) {
  const int64_t second = floor_divide(at.ns, 1'000'000'000);
  return write_timestamp({second, at.ns - second * 1'000'000'000}, digits);
}

std::optional<int64_t> number(std::string_view text, size_t at, size_t digits) {
  if (text.size() < at + digits) return std::nullopt;
  const auto value = parse_unsigned(text.substr(at, digits));
  if (!value) return std::nullopt;
  return static_cast<int64_t>(*value);
}

unsigned days_in_month(int64_t year, int64_t month) {
  constexpr unsigned kDays[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  const bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
  return kDays[month - 1] + (month == 2 && leap ? 1u : 0u);
}

// ".123456789" -> nanoseconds; `at` moves behind it. No fraction: 0.
std::optional<int64_t> fraction_ns(std::string_view text, size_t& at) {
  if (at >= text.size() || text[at] != '.') return 0;
  int64_t ns = 0;
  int64_t unit = 100'000'000;
  const size_t from = ++at;
  for (; at < text.size() && text[at] >= '0' && text[at] <= '9'; ++at, unit /= 10)
    ns += (text[at] - '0') * unit;
  if (at == from) return std::nullopt;
  return ns;
}

// "Z" or "+hh:mm" up to the end of the text -> seconds east of UTC.
std::optional<int64_t> zone_seconds(std::string_view zone) {
  if (zone == "Z" || zone == "z") return 0;
  if (zone.size() != 6 || (zone[0] != '+' && zone[0] != '-') || zone[3] != ':') return std::nullopt;
  const auto hours = number(zone, 1, 2);
  const auto mins = number(zone, 4, 2);
  if (!hours || !mins || *hours > 23 || *mins > 59) return std::nullopt;
  return (*hours * 3600 + *mins * 60) * (zone[0] == '-' ? -1 : 1);
}

}  // namespace

std::string write_timestamp(Timestamp at, int digits) {
  const int64_t day = floor_divide(at.seconds, 86'400);
  const int64_t of_day = at.seconds - day * 86'400;
  const Civil date = civil_of(day);
  std::string text = "0000-00-00T00:00:00.000000000";
  const auto put = [&text](size_t end, int64_t value) {
    for (; value > 0; value /= 10)
      text[--end] = static_cast<char>('0' + value % 10);
  };
  const bool usual = date.year >= 0 && date.year <= 9999;
  if (usual) put(4, date.year);
  put(7, date.month);
  put(10, date.day);
  put(13, of_day / 3600);
  put(16, of_day / 60 % 60);
  put(19, of_day % 60);
  put(29, at.nanos);
  text.resize(digits > 0 ? 20 + static_cast<size_t>(digits) : 19);
  if (!usual) text.replace(0, 4, std::to_string(date.year));
  text += 'Z';
  return text;
}

std::string rfc3339(Wall at) {
  return format(at, 0);
}
std::string rfc3339_micro(Wall at) {
  return format(at, 6);
}
std::string rfc3339_nano(Wall at) {
  return format(at, 9);
}

std::optional<Timestamp> parse_timestamp(std::string_view text) {
  if (text.size() < 20 || text[4] != '-' || text[7] != '-' ||
      (text[10] != 'T' && text[10] != 't') || text[13] != ':' || text[16] != ':') {
    return std::nullopt;
  }
  const auto year = number(text, 0, 4);
  const auto month = number(text, 5, 2);
  const auto day = number(text, 8, 2);
  const auto hour = number(text, 11, 2);
  const auto minute = number(text, 14, 2);
  const auto second = number(text, 17, 2);
  if (!year || !month || !day || !hour || !minute || !second) return std::nullopt;
  if (*month < 1 || *month > 12 || *day < 1 || *day > days_in_month(*year, *month))
    return std::nullopt;
  if (*hour > 23 || *minute > 59 || *second > 59) return std::nullopt;
  size_t at = 19;
  const auto ns = fraction_ns(text, at);
  if (!ns) return std::nullopt;
  const auto east = zone_seconds(text.substr(at));
  if (!east) return std::nullopt;
  const int64_t days = days_of({*year, static_cast<unsigned>(*month), static_cast<unsigned>(*day)});
  const int64_t seconds = days * 86'400 + *hour * 3600 + *minute * 60 + *second - *east;
  if (seconds < kTimestampMin || seconds > kTimestampMax) return std::nullopt;
  return Timestamp{seconds, *ns};
}

std::optional<Wall> parse_rfc3339(std::string_view text) {
  constexpr int64_t kSecondsMax = int64_t{106'000} * 86'400;  // what 64-bit nanoseconds can hold
  const std::optional<Timestamp> at = parse_timestamp(text);
  if (!at || at->seconds > kSecondsMax || at->seconds < -kSecondsMax) return std::nullopt;
  return Wall{at->seconds * 1'000'000'000 + at->nanos};
}

std::optional<Duration> parse_duration(std::string_view text, Days days) {
  constexpr std::string_view kDigits = "0123456789";
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  uint64_t sum = 0;
  for (bool more = text != "0"; more; more = !text.empty()) {
    const std::string_view whole = take_prefix(text, text.find_first_not_of(kDigits));
    if (text.starts_with('.')) text.remove_prefix(1);
    const std::string_view fraction =
        take_prefix(text, text.find_first_not_of(kDigits)).substr(0, 18);
    const uint64_t unit =
        unit_nanoseconds(take_prefix(text, text.find_first_of(".0123456789")), days);
    const std::optional<uint64_t> count = whole.empty() ? 0 : parse_unsigned(whole);
    if (unit == 0 || !count || (whole.empty() && fraction.empty())) return std::nullopt;
    double scale = 1;
    for (size_t i = 0; i < fraction.size(); ++i)
      scale *= 10;
    const double rest = static_cast<double>(parse_unsigned(fraction).value_or(0)) *
                        (static_cast<double>(unit) / scale);
    uint64_t part = 0;
    if (__builtin_mul_overflow(*count, unit, &part) || __builtin_add_overflow(sum, part, &sum) ||
        __builtin_add_overflow(sum, static_cast<uint64_t>(rest), &sum))
      return std::nullopt;
  }
  if (sum > uint64_t{INT64_MAX} + (negative ? 1 : 0)) return std::nullopt;
  return Duration{static_cast<int64_t>(negative ? 0 - sum : sum)};
}

std::string human_duration(Duration age) {
  const int64_t s = age.seconds();
  if (s < -1) return "<invalid>";
  if (s < 0) return "0s";
  const auto pair = [](int64_t big, const char* big_unit, int64_t small, const char* small_unit) {
    std::string out = std::to_string(big) + big_unit;
    if (small != 0) out += std::to_string(small) + small_unit;
    return out;
  };
  const int64_t m = s / 60;
  const int64_t h = m / 60;
  const int64_t d = h / 24;
  if (s < 120) return std::to_string(s) + "s";
  if (m < 10) return pair(m, "m", s % 60, "s");
  if (m < 180) return std::to_string(m) + "m";
  if (h < 8) return pair(h, "h", m % 60, "m");
  if (h < 48) return std::to_string(h) + "h";
  if (h < 192) return pair(d, "d", h % 24, "h");
  if (d < 365 * 2) return std::to_string(d) + "d";
  if (d < 365 * 8) return pair(d / 365, "y", d % 365, "d");
  return std::to_string(d / 365) + "y";
}

}  // namespace coracle
