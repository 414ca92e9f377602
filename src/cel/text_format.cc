// SPDX-License-Identifier: GPL-2.0-or-later
// "%s has %d".format([a, b])
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <vector>

#include "base/bytes.h"
#include "base/sort.h"
#include "cel/lexer.h"
#include "cel/library.h"
#include "cel/regex_parser.h"
#include "cel/unicode.h"
#include "json/utf8.h"

namespace coracle::cel {
namespace {

constexpr size_t kPrecisionMax = 100;

// Go's %q
std::string go_quoted(std::string_view text) {
  constexpr std::string_view kEscaped = "\a\b\f\n\r\t\v\\\"";
  const uint32_t unprintable = named_categories("C") | named_categories("Z");
  std::string out = "\"";
  while (!text.empty()) {
    const char* const begin = text.data();
    const uint32_t c = take_character(text);
    char escape[12];
    if (const size_t at = kEscaped.find(*begin); at != std::string_view::npos) {
      out += {'\\', "abfnrtv\\\""[at]};
    } else if (c == ' ' || (category_bit(c) & unprintable) == 0) {
      out.append(begin, text.data());
    } else {
      const char* const form = c < 0x80 ? "\\x%02x" : c < 0x10000 ? "\\u%04x" : "\\U%08x";
      out.append(escape, static_cast<size_t>(std::snprintf(escape, sizeof escape, form, c)));
    }
  }
  return out += '"';
}

// Inside a list or map, %s writes values as literals, and entries in the order of their keys.
// Clears `good` at a value that has no literal.
std::string literal_text(Evaluation& evaluation, const Value& value, bool& good) {
  const bool map = value.type == Type::kMap;
  std::string out;
  if (map || value.type == Type::kList) {
    std::vector<std::pair<std::string, std::string>> parts;
    for (Elements each(evaluation, value); each.next() && !evaluation.exhausted();) {
      parts.emplace_back(map ? literal_text(evaluation, each.key, good) : "",
                         literal_text(evaluation, each.value, good));
      evaluation.charge(parts.back().second.size() / 10);
    }
    if (map) sort(parts, [](const auto& a, const auto& b) { return a.first < b.first; });
    for (const auto& [key, item] : parts)
      out += join({out.empty() ? "" : ", ", key, map ? ":" : "", item});
    return join({map ? "{" : "[", out, map ? "}" : "]"});
  }
  if (value.type == Type::kDouble && std::isfinite(value.number))
    return std::to_string(value.number);
  out = to_text(evaluation, value);
  good = good && value.type != Type::kOptional && json::is_utf8(out);
  if (value.type == Type::kTime) return join({"timestamp(\"", out, "\")"});
  if (value.type == Type::kDuration) return join({"duration(\"", out, "\")"});
  if (value.type == Type::kBytes) return join({"b", go_quoted(out)});
  return value.type == Type::kString || value.type == Type::kDouble ? go_quoted(out) : out;
}

// Upstream prints %f and %e for the locale en-US: 1,234.500000 and 1.234500×10⁰³. For %e it takes
// the precision as the width.
std::string localized_number(double number, char verb, size_t precision) {
  std::string out;
  char text[420];
  if (!std::isfinite(number)) {
    out = std::isnan(number) ? "NaN" : number < 0 ? "-∞" : "∞";
  } else if (verb == 'f') {
    static_cast<void>(
        std::snprintf(text, sizeof text, "%.*f", static_cast<int>(precision), number));
    out = text;
    const size_t sign = out.starts_with('-') ? 1 : 0;
    for (size_t at = std::min(out.find('.'), out.size()); at > sign + 3;)
      out.insert(at -= 3, 1, ',');
  } else {
    constexpr const char* kRaised[] = {"⁰", "¹", "²", "³", "⁴", "⁵", "⁶", "⁷", "⁸", "⁹"};
    static_cast<void>(std::snprintf(text, sizeof text, "%e", number));
    const std::string_view plain = text;
    out = join({plain.substr(0, plain.find('e')), "×10"});
    for (const char c : plain.substr(plain.find('e') + 1))
      out += c == '+' ? "" : c == '-' ? "⁻" : kRaised[c - '0'];
  }
  if (verb == 'e' && characters(out) < precision) out.insert(0, precision - characters(out), ' ');
  return out;
}

std::string digits_in_base(const Value& value, unsigned base) {
  const bool negative = value.type == Type::kInt && value.integer < 0;
  uint64_t left = negative ? 0 - value.natural : value.natural;
  std::string out;
  do {
    out.insert(0, 1, "0123456789abcdef"[left % base]);
    left /= base;
  } while (left != 0);
  return negative ? "-" + out : out;
}

// False: the value does not suit the verb.
bool write(
    Evaluation& evaluation, const Value& value, char verb, size_t precision, std::string& out) {
  const bool whole = value.type == Type::kInt || value.type == Type::kUint;
  const bool is_text = value.type == Type::kString || value.type == Type::kBytes;
  bool good = true;
  if (verb == 's' || (verb == 'd' && whole)) {
    const bool nests = value.type == Type::kList || value.type == Type::kMap;
    out += nests ? literal_text(evaluation, value, good) : to_text(evaluation, value);
    return good && (value.type != Type::kBytes || json::is_utf8(value.text()));
  }
  if (verb == 'f' || verb == 'e') {
    const Value number = convert(evaluation, Type::kDouble, value);
    if (number.failed()) return false;
    out += localized_number(number.number, verb, precision);
  } else if ((verb == 'x' || verb == 'X') && (whole || is_text)) {
    for (const char c : whole ? digits_in_base(value, 16) : hex(value.text()))
      out += verb == 'X' && c >= 'a' ? static_cast<char>(c ^ 0x20) : c;
  } else if ((verb == 'b' || verb == 'o') && (whole || value.type == Type::kBool)) {
    out += digits_in_base(value, verb == 'b' ? 2 : 8);
  } else {
    good = false;
  }
  return good;
}

}  // namespace

Value format_text(Evaluation& evaluation, const Value* arguments, char) {
  const std::string_view form = arguments[0].text();
  Elements given(evaluation, arguments[1]);
  std::string out;
  for (size_t at = 0; at < form.size(); ++at) {
    if (form[at] != '%') {
      out += form[at];
      continue;
    }
    size_t precision = 6;
    if (++at < form.size() && form[at] == '.') {
      for (precision = 0, ++at; at < form.size() && is_digit(form[at]); ++at)
        precision = std::min(precision * 10 + static_cast<size_t>(form[at] - '0'), kPrecisionMax);
    }
    const char verb = at < form.size() ? form[at] : '\0';
    if (verb == '%') {
      out += '%';
    } else if (!given.next()) {
      return error("index out of range: more verbs than arguments");
    } else if (!write(evaluation, given.value, verb, precision, out)) {
      return evaluation.fail({"could not parse formatting clause: %",
                              {&verb, 1},
                              " of ",
                              type_name(given.value.type)});
    }
    if (evaluation.exhausted() || out.size() > kMemoryBytesMax) return error(kCostExceeded);
  }
  return evaluation.keep(out);
}

}  // namespace coracle::cel
