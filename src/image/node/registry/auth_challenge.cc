// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/registry/auth_challenge.h"

#include <algorithm>
#include <optional>

#include "base/bytes.h"
#include "http/syntax.h"

namespace coracle::node {
namespace {

void skip(std::string_view& text, std::string_view characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

std::string_view take_until(std::string_view& text, std::string_view delimiters) {
  const std::string_view taken = text.substr(0, text.find_first_of(delimiters));
  text.remove_prefix(taken.size());
  return taken;
}

std::optional<std::string> take_value(std::string_view& text) {
  if (!text.starts_with('"')) return std::string(take_until(text, " \t,"));
  std::string value;
  for (size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') {
      text.remove_prefix(i + 1);
      return value;
    }
    if (text[i] == '\\' && i + 1 < text.size()) ++i;
    value += text[i];
  }
  return std::nullopt;
}

}  // namespace

std::string AuthChallenge::parameter(const std::string& name) const {
  const auto found = parameters.find(name);
  return found == parameters.end() ? std::string() : found->second;
}

std::vector<AuthChallenge> parse_challenges(std::string_view header) {
  std::vector<AuthChallenge> challenges;
  while (true) {
    skip(header, " \t,");
    const std::string_view word = take_until(header, " \t,=");
    if (!http::is_token(word)) break;
    skip(header, " \t");
    if (!header.starts_with('=')) {
      challenges.push_back({lower_case(word), {}});
      continue;
    }
    header.remove_prefix(1);
    skip(header, " \t");
    std::optional<std::string> value = take_value(header);
    if (!value || challenges.empty()) break;
    challenges.back().parameters.emplace(lower_case(word), std::move(*value));
  }
  return challenges;
}

}  // namespace coracle::node
