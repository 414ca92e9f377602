// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/crd/semver.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "cel/lexer.h"

namespace coracle::api {

namespace {

// The value is the text without build metadata, so that versions of equal precedence are equal.
constexpr auto kSemver = static_cast<cel::Type>('V');
constexpr size_t kCoreParts = 3;

bool is_numeric(std::string_view part) {
  return !part.empty() && std::ranges::all_of(part, cel::is_digit);
}

bool is_identifier(std::string_view part) {
  return !part.empty() && std::ranges::all_of(part, [](char c) {
    return c == '-' || (cel::is_name_char(c) && c != '_');
  });
}

// Major, minor and patch, then the identifiers of the pre-release.
std::vector<std::string_view> semver_parts(std::string_view text, size_t& core) {
  const size_t dash = text.find('-');
  std::vector<std::string_view> parts = split(text.substr(0, dash), '.');
  core = parts.size();
  if (dash == std::string_view::npos) return parts;
  for (const std::string_view part : split(text.substr(dash + 1), '.'))
    parts.push_back(part);
  return parts;
}

bool is_semver(std::string_view text) {
  const size_t plus = text.find('+');
  if (text.ends_with('-') && text.find('-') == text.size() - 1) return false;
  if (plus != std::string_view::npos &&
      (text.ends_with('+') ||
       !std::ranges::all_of(split(text.substr(plus + 1), '.'), is_identifier)))
    return false;
  size_t core = 0;
  const std::vector<std::string_view> parts = semver_parts(text.substr(0, plus), core);
  for (size_t at = 0; at < parts.size(); ++at) {
    const std::string_view part = parts[at];
    if (at < core ? !is_numeric(part) : !is_identifier(part)) return false;
    if (is_numeric(part) && ((part.size() > 1 && part[0] == '0') || !parse_unsigned(part)))
      return false;
  }
  return core == kCoreParts;
}

// Without "v" and leading zeros, and with a minor and a patch number.
std::string normalized_semver(std::string_view text) {
  if (text.starts_with('v')) text.remove_prefix(1);
  const size_t end = std::min(text.find_first_of("-+"), text.size());
  std::vector<std::string_view> parts = split(text.substr(0, end), '.');
  if (end == text.size() && parts.size() < kCoreParts) parts.resize(kCoreParts, "0");
  std::string out;
  for (std::string_view part : parts) {
    while (part.size() > 1 && part[0] == '0')
      part.remove_prefix(1);
    out += join({out.empty() ? "" : ".", part});
  }
  return out.append(text.substr(end));
}

int compare_semver(std::string_view a, std::string_view b) {
  size_t core = 0;
  const std::vector<std::string_view> x = semver_parts(a, core);
  const std::vector<std::string_view> y = semver_parts(b, core);
  for (size_t at = 0; at < x.size() && at < y.size(); ++at) {
    if (x[at] == y[at]) continue;
    const bool numeric = is_numeric(x[at]);
    if (numeric != is_numeric(y[at])) return numeric ? -1 : 1;
    if (numeric && x[at].size() != y[at].size()) return x[at].size() < y[at].size() ? -1 : 1;
    return x[at] < y[at] ? -1 : 1;
  }
  if (x.size() == y.size()) return 0;
  const bool is_release = std::min(x.size(), y.size()) == kCoreParts;  // follows its pre-releases
  return (x.size() < y.size()) == is_release ? 1 : -1;
}

}  // namespace

cel::Value make_semver(cel::Evaluation& evaluation, const cel::Value* arguments, char which) {
  const std::string_view given = arguments[0].text();
  const std::string text = arguments[1].is_true() ? normalized_semver(given) : std::string(given);
  if (which == '?') return cel::boolean(is_semver(text));
  if (!is_semver(text)) return evaluation.fail({"invalid semantic version \"", given, "\""});
  return evaluation.keep(text.substr(0, text.find('+')), kSemver);
}

cel::Value ask_semver(cel::Evaluation&, const cel::Value* arguments, char which) {
  if (cel::is_digit(which)) {
    size_t core = 0;
    const std::string_view part =
        semver_parts(arguments[0].text(), core)[static_cast<size_t>(which - '0')];
    return cel::integer(static_cast<int64_t>(parse_unsigned(part).value_or(0)));
  }
  const int order = compare_semver(arguments[0].text(), arguments[1].text());
  return which == 'c' ? cel::integer(order) : cel::boolean(which == '<' ? order < 0 : order > 0);
}

}  // namespace coracle::api
