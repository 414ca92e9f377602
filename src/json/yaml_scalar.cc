// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/yaml_scalar.h"

#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <string>

namespace coracle::json {

namespace {

using Kind = YamlScalar::Kind;

constexpr size_t kNumberBytesMax = 128;

struct Word {
  std::string_view text;
  YamlScalar value;
};
constexpr YamlScalar kNull{.kind = Kind::kNull};
constexpr YamlScalar kTrue{.kind = Kind::kBoolean, .boolean = true};
constexpr YamlScalar kFalse{.kind = Kind::kBoolean, .boolean = false};
constexpr YamlScalar kNotFinite{.kind = Kind::kRefused,
                                .why = "infinity and NaN are not supported"};
constexpr Word kWords[] = {
    {"", kNull},           {"~", kNull},          {"null", kNull},       {"Null", kNull},
    {"NULL", kNull},       {"y", kTrue},          {"Y", kTrue},          {"yes", kTrue},
    {"Yes", kTrue},        {"YES", kTrue},        {"true", kTrue},       {"True", kTrue},
    {"TRUE", kTrue},       {"on", kTrue},         {"On", kTrue},         {"ON", kTrue},
    {"n", kFalse},         {"N", kFalse},         {"no", kFalse},        {"No", kFalse},
    {"NO", kFalse},        {"false", kFalse},     {"False", kFalse},     {"FALSE", kFalse},
    {"off", kFalse},       {"Off", kFalse},       {"OFF", kFalse},       {".nan", kNotFinite},
    {".NaN", kNotFinite},  {".NAN", kNotFinite},  {".inf", kNotFinite},  {".Inf", kNotFinite},
    {".INF", kNotFinite},  {"+.inf", kNotFinite}, {"+.Inf", kNotFinite}, {"+.INF", kNotFinite},
    {"-.inf", kNotFinite}, {"-.Inf", kNotFinite}, {"-.INF", kNotFinite},
};

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

size_t digits(std::string_view text, size_t at) {
  size_t count = 0;
  while (at + count < text.size() && is_digit(text[at + count]))
    count++;
  return count;
}

int digit_value(char c) {
  if (is_digit(c)) return c - '0';
  const char lower = static_cast<char>(c | 0x20);
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : 16;
}

// Go's strconv.ParseInt with base 0: 0x, 0o, 0b, a bare leading 0 for octal. False if it is no
// integer of 64 bits, signed or not.
bool integer(std::string_view text, YamlScalar& out) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  int base = 10;
  if (text.size() > 1 && text[0] == '0') {
    const char mark = static_cast<char>(text[1] | 0x20);
    base = mark == 'x' ? 16 : mark == 'b' ? 2 : 8;
    text.remove_prefix(mark == 'x' || mark == 'b' || mark == 'o' ? 2 : 1);
  }
  if (text.empty()) return false;
  uint64_t value = 0;
  for (const char c : text) {
    const int digit = digit_value(c);
    if (digit >= base || __builtin_mul_overflow(value, base, &value) ||
        __builtin_add_overflow(value, digit, &value)) {
      return false;
    }
  }
  if (value <= uint64_t{INT64_MAX} + (negative ? 1 : 0)) {
    out = {.kind = Kind::kInteger, .whole = static_cast<int64_t>(negative ? 0 - value : value)};
    return true;
  }
  if (negative) return false;
  out = {.kind = Kind::kNumber, .number = static_cast<double>(value)};
  return true;
}

// [-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?
bool fraction(std::string_view text, YamlScalar& out) {
  size_t at = text.starts_with('-') || text.starts_with('+') ? 1 : 0;
  const size_t whole = digits(text, at);
  at += whole;
  if (at < text.size() && text[at] == '.') {
    const size_t decimals = digits(text, ++at);
    if (whole + decimals == 0) return false;
    at += decimals;
  } else if (whole == 0) {
    return false;
  }
  if (at < text.size() && (text[at] == 'e' || text[at] == 'E')) {
    at++;
    if (at < text.size() && (text[at] == '+' || text[at] == '-')) at++;
    const size_t exponent = digits(text, at);
    if (exponent == 0) return false;
    at += exponent;
  }
  if (at != text.size()) return false;
  const double value = std::strtod(std::string(text).c_str(), nullptr);
  if (!std::isfinite(value)) return false;  // text, such as the commit id 8e70123
  out = {.kind = Kind::kNumber, .number = value};
  return true;
}

}  // namespace

YamlScalar resolve_yaml(std::string_view plain) {
  for (const Word& word : kWords) {
    if (word.text == plain) return word.value;
  }
  YamlScalar value;
  const char hint = plain[0];
  if (plain.size() > kNumberBytesMax) return value;
  if (hint == '.') {
    fraction(plain, value);
  } else if (is_digit(hint) || hint == '-' || hint == '+') {
    std::string bare;
    for (const char c : plain) {
      if (c != '_') bare += c;
    }
    if (!integer(bare, value)) fraction(bare, value);
  }
  return value;
}

}  // namespace coracle::json
