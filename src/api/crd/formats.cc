// SPDX-License-Identifier: GPL-2.0-or-later
// What schemas mean by `format`, as kube-openapi's strfmt checks it.
#include <algorithm>
#include <string>

#include "api/crd/rules.h"
#include "api/kinds/checks.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "base/timestamp.h"
#include "cel/bounds.h"
#include "cel/lexer.h"
#include "cel/library.h"
#include "cel/regex.h"

namespace coracle::api {

namespace {

bool matches_pattern(std::string_view text, std::string_view pattern) {
  const Result<cel::Regex> regex = cel::Regex::compile(pattern);
  int64_t steps = cel::kPatternStepsMax;
  return regex && regex->search(text, 0, steps);
}

bool is_date(std::string_view text) {
  const std::string_view year =
      text.starts_with("0000") ? "2000" : text.substr(0, 4);  // leap years
  return text.size() == 10 && parse_timestamp(join({year, text.substr(4), "T00:00:00Z"}));
}

bool is_date_time(std::string_view text) {
  return is_date(text.substr(0, 10)) &&
         matches_pattern(text.substr(10),
                         R"((?i)^t([01]\d|2[0-3]):[0-5]\d:[0-5]\d(.\d+)?(z|[+-]\d\d:\d\d)$)");
}

bool is_duration_format(std::string_view text) {
  int64_t ns = 0;
  return cel::parse_schema_duration(text, ns);
}

bool is_uri(std::string_view text) {
  cel::Evaluation evaluation;
  const cel::Value argument = cel::text(text);
  return cel::make_url(evaluation, &argument, 'i').is_true();
}

// Go before 1.17 took leading zeros in IPv4 addresses, and Kubernetes still does.
std::string without_leading_zeros(std::string_view text) {
  std::string out;
  const bool dotted = text.find('.') != std::string_view::npos;
  const size_t tail = text.rfind(':') + 1;
  for (size_t at = 0; at < text.size(); ++at) {
    const bool leads = out.empty() || !cel::is_digit(out.back());
    const bool more = at + 1 < text.size() && cel::is_digit(text[at + 1]);
    if (!(dotted && at >= tail && text[at] == '0' && leads && more)) out += text[at];
  }
  return out;
}

bool is_address(std::string_view text) {
  // parse_ip() refuses IPv4 addresses in IPv6 form.
  return parse_ip(cel::without_dotted_tail(text)) ||
         matches_pattern(cel::without_dotted_tail(text),
                         "(?i)^(::(0+:){0,4}|(0+:){5})ffff(:[0-9a-f]{1,4}){2}$");
}

bool is_ipv4(std::string_view text) {
  return text.find('.') != std::string_view::npos && is_address(without_leading_zeros(text));
}

bool is_ipv6(std::string_view text) {
  return text.find(':') != std::string_view::npos && is_address(text);
}

bool is_cidr_format(std::string_view text) {
  const size_t slash = text.find('/');
  if (slash == std::string_view::npos) return false;
  const std::optional<uint64_t> prefix = parse_unsigned(text.substr(slash + 1));
  const uint64_t bits = text.find(':') == std::string_view::npos ? 32 : 128;
  return prefix && *prefix <= bits && is_address(without_leading_zeros(text.substr(0, slash)));
}

bool is_base64_format(std::string_view text) {
  const size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  return !text.empty() && text.size() % 4 == 0 &&
         std::ranges::all_of(text.substr(0, text.size() - padding), [](char c) {
           return c == '+' || c == '/' || (cel::is_name_char(c) && c != '_');
         });
}

bool is_hostname(std::string_view text) {
  const auto is_short = [](std::string_view label) { return label.size() <= 63; };
  return text.size() <= 255 && std::ranges::all_of(split(text, '.'), is_short) &&
         matches_pattern(text, R"(^([0-9\pS\pL](-?[0-9\pS\pL]{0,62})?|)"
                               R"(([0-9\pS\pL]([-0-9\pS\pL]*[0-9\pS\pL])?\.)+\pL{2,63})$)");
}

std::string without_separators(std::string_view text) {
  std::string out(text);
  std::erase_if(out, [](char c) { return c == '-' || c == ' '; });
  return out;
}

bool is_isbn10(std::string_view text) {
  const std::string digits = without_separators(text);
  if (!matches_pattern(digits, R"(^\d{9}[0-9X]$)")) return false;
  int sum = 0;
  for (size_t at = 0; at < digits.size(); ++at)
    sum += static_cast<int>(at + 1) * (digits[at] == 'X' ? 10 : digits[at] - '0');
  return sum % 11 == 0;
}

bool is_isbn13(std::string_view text) {
  const std::string digits = without_separators(text);
  if (!matches_pattern(digits, R"(^\d{13}$)")) return false;
  int sum = 0;
  for (size_t at = 0; at < digits.size(); ++at)
    sum += (at % 2 == 0 ? 1 : 3) * (digits[at] - '0');
  return sum % 10 == 0;
}

// A known issuer's number, and Luhn's check digit.
bool is_credit_card(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](char c) { return !cel::is_digit(c); });
  if (!matches_pattern(digits, R"(^(4\d{12}(\d{3})?|5[1-5]\d{14}|6(011|5\d\d)\d{12}|3[47]\d{13}|)"
                               R"(3(0[0-5]|[68]\d)\d{11}|(2131|1800|35\d{3})\d{11})$)"))
    return false;
  int sum = 0;
  for (size_t at = 0; at < digits.size(); ++at) {
    const int value = (digits[digits.size() - 1 - at] - '0') * (at % 2 == 0 ? 1 : 2);
    sum += value / 10 + value % 10;
  }
  return sum % 10 == 0;
}

struct StringFormat {
  std::string_view name;  // without dashes
  bool (*holds)(std::string_view text);
  std::string_view pattern = {};  // if there is no function
};
constexpr StringFormat kStringFormats[] = {
    {"datetime", is_date_time},
    {"date", is_date},
    {"duration", is_duration_format},
    {"ipv4", is_ipv4},
    {"ipv6", is_ipv6},
    {"cidr", is_cidr_format},
    {"uri", is_uri},
    {"byte", is_base64_format},
    {"hostname", is_hostname},
    {"isbn", [](std::string_view text) { return is_isbn10(text) || is_isbn13(text); }},
    {"isbn10", is_isbn10},
    {"isbn13", is_isbn13},
    {"creditcard", is_credit_card},
    {"k8sshortname", [](std::string_view text) { return dns1123_label_problem(text).empty(); }},
    {"k8slongname", [](std::string_view text) { return dns1123_subdomain_problem(text).empty(); }},
    {"uuid", nullptr, R"((?i)^[\da-f]{8}(-?[\da-f]{4}){3}-?[\da-f]{12}$)"},
    {"uuid3", nullptr, R"((?i)^[\da-f]{8}-?[\da-f]{4}-?3[\da-f]{3}-?[\da-f]{4}-?[\da-f]{12}$)"},
    {"uuid4", nullptr,
     R"((?i)^[\da-f]{8}-?[\da-f]{4}-?4[\da-f]{3}-?[89ab][\da-f]{3}-?[\da-f]{12}$)"},
    {"uuid5", nullptr,
     R"((?i)^[\da-f]{8}-?[\da-f]{4}-?5[\da-f]{3}-?[89ab][\da-f]{3}-?[\da-f]{12}$)"},
    {"bsonobjectid", nullptr, "^[[:xdigit:]]{24}$"},
    {"mac", nullptr,
     R"((?i)^[\da-f]{2}((:[\da-f]{2}){5}((:[\da-f]{2}){2}|(:[\da-f]{2}){14})?|)"
     R"((-[\da-f]{2}){5}((-[\da-f]{2}){2}|(-[\da-f]{2}){14})?|)"
     R"([\da-f]{2}(\.[\da-f]{4}){2}(\.[\da-f]{4}|(\.[\da-f]{4}){7})?)$)"},
    {"email", nullptr,
     R"(^\s*([^<>@]*<)?("[^"]+"|[^\s"(),.:;<>@\[\\\]]+(\.[^\s"(),.:;<>@\[\\\]]+)*)@)"
     R"((\[[\d.]+\]|[^\s"(),.:;<>@\[\\\]]+(\.[^\s"(),.:;<>@\[\\\]]+)*)>?\s*(\(.*\))?$)"},
    {"ssn", nullptr, R"(^\d{3}[- ]\d{2}[- ]\d{4}$)"},
    {"hexcolor", nullptr, "^#?([[:xdigit:]]{3}){1,2}$"},
    {"rgbcolor", nullptr,
     R"(^rgb\((\s*([1-9]?\d|1\d\d|2[0-4]\d|25[0-5])\s*,){2}\s*([1-9]?\d|1\d\d|2[0-4]\d|25[0-5])\s*\)$)"},
};

const StringFormat* find_string_format(std::string_view format) {
  std::string name(format);
  std::erase(name, '-');
  const StringFormat* found = std::ranges::find(kStringFormats, name, &StringFormat::name);
  return found == std::end(kStringFormats) ? nullptr : found;
}

}  // namespace

bool is_known_format(std::string_view format) {
  return find_string_format(format) != nullptr ||
         is_one_of(format, "int32|int64|float|double|password|binary");
}

bool has_format(std::string_view text, std::string_view format) {
  const StringFormat* const known = find_string_format(format);
  if (known == nullptr) return true;
  return known->holds != nullptr ? known->holds(text) : matches_pattern(text, known->pattern);
}

}  // namespace coracle::api
