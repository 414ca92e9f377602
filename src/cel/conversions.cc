// SPDX-License-Identifier: GPL-2.0-or-later
// int(), string(), timestamp() and their kin; optional values.
#include <cmath>
#include <cstdio>
#include <cstdlib>

#include "base/bytes.h"
#include "base/time.h"
#include "cel/lexer.h"
#include "cel/library.h"
#include "cel/words.h"
#include "json/utf8.h"

namespace coracle::cel {
namespace {

constexpr double kTwoTo63 = 9223372036854775808.0;

Value cast(Type to, const Value& value) {
  if ((value.type == Type::kTime || value.type == Type::kDuration) && to == Type::kInt)
    return integer(value.integer);
  if (!value.is_number()) return error(kNoOverload);
  if (to == Type::kDouble) return real(as_double(value));
  bool fits = value.integer >= 0;  // the same bits mean the same
  Value out = integer(value.integer, to);
  if (value.type == Type::kDouble) {
    const bool whole = to == Type::kInt;
    fits = (whole ? value.number > -kTwoTo63 : value.number >= 0) &&
           value.number < (whole ? 1 : 2) * kTwoTo63;
    if (fits && whole) out.integer = static_cast<int64_t>(value.number);
    if (fits && !whole) out.natural = static_cast<uint64_t>(value.number);
  }
  return fits ? out : error(to == Type::kInt ? "integer overflow" : "unsigned integer overflow");
}

// Go's strconv.ParseFloat; a null if it is no number.
Value parse_double(std::string_view written) {
  std::string copy;
  for (size_t at = 0; at < written.size(); ++at) {
    const bool separates = written[at] == '_' && at > 0 && at + 1 < written.size() &&
                           is_digit(written[at - 1]) && is_digit(written[at + 1]);
    if (!separates) copy += written[at];
  }
  const auto has = [&copy](const char* any) { return copy.find_first_of(any) != copy.npos; };
  char* end = nullptr;
  const double number = std::strtod(copy.c_str(), &end);
  const bool whole = !copy.empty() && end == copy.c_str() + copy.size() && !has(" \t\n\v\f\r(");
  const bool overflows = std::isinf(number) && !has("iI");
  return whole && !overflows && has("xX") == has("pP") ? real(number) : Value();
}

bool is_zero(const Value& value) {
  switch (value.type) {
    case Type::kNull:
      return true;
    case Type::kList:
    case Type::kMap:
      return size_of(value) == 0;
    case Type::kString:
    case Type::kBytes:
      return value.size == 0;
    case Type::kDouble:
      return value.number == 0;
    case Type::kTime:
      return value.integer == kFirstTime && value.size == 0;
    case Type::kOptional:
      return false;
    default:
      return value.integer == 0;
  }
}

// A null if the text does not say it.
Value parse(Type to, std::string_view written) {
  Value out;
  if (to == Type::kInt) {
    if (written.starts_with('+') && !written.starts_with("+-")) written.remove_prefix(1);
    if (const auto number = parse_signed(written)) out = integer(*number);
  } else if (to == Type::kUint) {
    if (const auto number = parse_unsigned(written)) out = natural(*number);
  } else if (to == Type::kDouble) {
    out = parse_double(written);
  } else if (to == Type::kBool) {
    const char says =
        letter_of(" true=y 1=y t=y True=y TRUE=y T=y false=n 0=n f=n False=n FALSE=n F=n", written);
    if (says != '\0') out = boolean(says == 'y');
  } else if (to == Type::kTime) {
    out = parse_time(written);
    if (out.type != to) out = parse_time(join({written, "T00:00:00Z"}));  // format: date
  } else if (to == Type::kDuration) {
    if (const std::optional<Duration> parsed = parse_duration(written))
      out = integer(parsed->ns, to);
  }
  return out;
}

// Go's %g: the fewest digits that read back the same, with an exponent from 1e+06 on.
std::string double_text(double value) {
  if (!std::isfinite(value)) return std::isnan(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
  if (value == 0 && std::signbit(value)) return "-0";
  std::string out;
  const double size = std::fabs(value);
  if (size == 0 || (size >= 1e-4 && size < 1e6)) return json::write_number(out, value), out;
  char text[32];
  for (int digits = 0; digits < 17; ++digits) {
    static_cast<void>(std::snprintf(text, sizeof text, "%.*e", digits, value));
    if (std::strtod(text, nullptr) == value) break;
  }
  return text;
}

bool is_scalar(Type type) {
  return type != Type::kList && type != Type::kMap && type != Type::kNull &&
         type != Type::kOptional && type != Type::kType;
}

}  // namespace

std::string to_text(Evaluation& evaluation, const Value& value) {
  std::string out;
  switch (value.type) {
    case Type::kNull:
      return "null";
    case Type::kBool:
      return value.is_true() ? "true" : "false";
    case Type::kInt:
      return std::to_string(value.integer);
    case Type::kUint:
      return std::to_string(value.natural);
    case Type::kDouble:
      return double_text(value.number);
    case Type::kDuration:
      return duration_text(value.integer);
    case Type::kTime:
      return time_text(value);
    case Type::kIp:
    case Type::kCidr:
      return address_text(value);
    case Type::kList:
    case Type::kMap: {
      const bool map = value.type == Type::kMap;
      Elements elements(evaluation, value);
      while (elements.next() && !evaluation.exhausted()) {
        if (elements.at() > 1) out += ", ";
        if (map) out += join({to_text(evaluation, elements.key), ": "});
        out += to_text(evaluation, elements.value);
      }
      return join({map ? "{" : "[", out, map ? "}" : "]"});
    }
    case Type::kOptional:
      return value.items == nullptr ? "optional.none()" : to_text(evaluation, *value.items);
    default:  // those of rooms above may be anything
      if (std::string_view("syTUQVF!").find(static_cast<char>(value.type)) ==
          std::string_view::npos)
        return "object";
      return std::string(value.text());
  }
}

void write_json(Evaluation& evaluation, const Value& value, std::string& out) {
  if (value.type == Type::kOptional && value.items != nullptr)
    return write_json(evaluation, *value.items, out);
  if (value.type == Type::kList || value.type == Type::kMap) {
    const bool map = value.type == Type::kMap;
    Elements elements(evaluation, value);
    out += map ? '{' : '[';
    while (elements.next() && !evaluation.exhausted()) {
      if (elements.at() > 1) out += ',';
      if (map) {
        json::write_string(out, to_text(evaluation, elements.key));
        out += ':';
      }
      write_json(evaluation, elements.value, out);
    }
    out += map ? '}' : ']';
  } else if (value.type == Type::kDouble) {
    json::write_number(out, value.number);
  } else if (value.is_number() || value.type == Type::kBool || value.type == Type::kNull) {
    out += to_text(evaluation, value);
  } else if (value.type == Type::kOptional) {
    out += "null";
  } else {
    const std::string text = to_text(evaluation, value);
    json::write_string(out, value.type == Type::kBytes ? base64(text) : text);
  }
}

Value convert(Evaluation& evaluation, Type to, const Value& value) {
  if (to == Type::kAny || to == value.type) return value;
  if (to == Type::kString) {
    if (value.type == Type::kBytes && !json::is_utf8(value.text()))
      return error("invalid UTF-8 in bytes, cannot convert to string");
    return is_scalar(value.type) ? evaluation.keep(to_text(evaluation, value)) : error(kNoOverload);
  }
  if (value.type == Type::kString) {
    if (to == Type::kBytes) return text(value.text(), to);
    const Value parsed = parse(to, value.text());
    if (parsed.type == to) return parsed;
    return evaluation.fail({"type conversion error from 'string' to '", type_name(to), "'"});
  }
  if (to == Type::kTime && value.type == Type::kInt) return make_time(value.integer, 0);
  const bool number = to == Type::kInt || to == Type::kUint || to == Type::kDouble;
  return number ? cast(to, value) : error(kNoOverload);
}

Value convert_row(Evaluation& evaluation, const Value* arguments, char to) {
  return convert(evaluation, static_cast<Type>(to), arguments[0]);
}

Value size_row(Evaluation&, const Value* arguments, char) {
  const Value& of = arguments[0];
  const size_t size = of.type == Type::kString  ? characters(of.text())
                      : of.type == Type::kBytes ? of.size
                                                : size_of(of);
  return integer(static_cast<int64_t>(size));
}

Value type_row(Evaluation&, const Value* arguments, char) {
  return text(type_name(arguments[0].type), Type::kType);
}

Value optional_row(Evaluation& evaluation, const Value* arguments, char which) {
  if (which == 'n') return optional(nullptr);
  const Value& first = arguments[0];
  if (which == 'z') return is_zero(first) ? optional(nullptr) : evaluation.some(first);
  if (which == 'o') return evaluation.some(first);
  const bool there = first.items != nullptr;
  if (which == 'h') return boolean(there);
  if (which == '|') return there ? first : arguments[1];
  if (there) return *first.items;
  return which == '?' ? arguments[1] : error("optional.none() dereference");
}

}  // namespace coracle::cel
