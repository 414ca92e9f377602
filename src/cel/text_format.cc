// SPDX-License-Identifier: GPL-2.0-or-later
// "%s has %d".format([a, b])
#include <cmath>
#include <cstdio>
#include <vector>

#include "base/bytes.h"
#include "base/sort.h"
#include "cel/lexer.h"
#include "cel/library.h"

namespace coracle::cel {
namespace {

constexpr size_t kPrecisionMax = 20;

// Inside a list or map, %s writes values as literals, and entries in the order of their keys.
std::string literal_text(Evaluation& evaluation, const Value& value) {
  const bool map = value.type == Type::kMap;
  std::string out;
  if (map || value.type == Type::kList) {
    std::vector<std::pair<std::string, std::string>> parts;
    for (Elements each(evaluation, value); each.next() && !evaluation.exhausted();) {
      parts.emplace_back(map ? literal_text(evaluation, each.key) : "",
                         literal_text(evaluation, each.value));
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
  if (value.type == Type::kTime) return join({"timestamp(\"", out, "\")"});
  if (value.type == Type::kDuration) return join({"duration(\"", out, "\")"});
  if (value.type != Type::kString && value.type != Type::kBytes) return out;
  const Value quoted = change_text(evaluation, &value, 'q');
  return join({value.type == Type::kBytes ? "b" : "", quoted.text()});
}

// False: the value does not suit the verb.
bool write(Evaluation& evaluation, const Value& value, char verb, int precision, std::string& out) {
  const bool whole = value.type == Type::kInt || value.type == Type::kUint;
  if (verb == 's' || (verb == 'd' && whole)) {
    const bool nests = value.type == Type::kList || value.type == Type::kMap;
    out += nests ? literal_text(evaluation, value) : to_text(evaluation, value);
    return true;
  }
  char text[400];
  int size = 0;
  if (verb == 'f' || verb == 'e') {
    const Value number = convert(evaluation, Type::kDouble, value);
    if (number.failed()) return false;
    size =
        std::snprintf(text, sizeof text, verb == 'f' ? "%.*f" : "%.*e", precision, number.number);
  } else if (value.type == Type::kString && verb == 'x') {
    out += hex(value.text());
  } else if (whole || value.type == Type::kBool) {
    const bool negative = value.type == Type::kInt && value.integer < 0;
    unsigned long long left = negative ? 0 - value.natural : value.natural;
    if (negative) out += '-';
    if (verb == 'b') {
      for (size = 64; size > 0 && left != 0; left >>= 1)
        text[--size] = static_cast<char>('0' + (left & 1));
      out.append(size == 64 ? "0" : text + size, static_cast<size_t>(size == 64 ? 1 : 64 - size));
      return true;
    }
    if (verb != 'x' && verb != 'X' && verb != 'o') return false;
    const char* const form = verb == 'x' ? "%llx" : verb == 'X' ? "%llX" : "%llo";
    size = std::snprintf(text, sizeof text, form, left);
  } else {
    return false;
  }
  out.append(text, static_cast<size_t>(size));
  return true;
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
    } else if (!write(evaluation, given.value, verb, static_cast<int>(precision), out)) {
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
