// SPDX-License-Identifier: GPL-2.0-or-later
// URLs as Go's ParseRequestURI takes them: with a scheme, or a path from the root.
#include <algorithm>

#include "base/bytes.h"
#include "cel/lexer.h"
#include "cel/library.h"

namespace coracle::cel {
namespace {

constexpr size_t kNone = std::string_view::npos;

struct Url {
  std::string_view scheme;
  std::string_view host;  // with the port
  std::string_view path;
  std::string_view query;
  std::string_view name() const {
    std::string_view out = host.substr(0, port_at());
    if (out.starts_with('[') && out.ends_with(']')) out = out.substr(1, out.size() - 2);
    return out;
  }
  std::string_view port() const {
    return port_at() == host.size() ? std::string_view() : host.substr(port_at() + 1);
  }

 private:
  size_t port_at() const {
    const size_t colon = host.rfind(':');
    return colon == kNone || host.find(']', colon) != kNone ? host.size() : colon;
  }
};

bool has_valid_escapes(std::string_view text) {
  for (size_t at = text.find('%'); at != kNone; at = text.find('%', at + 1)) {
    if (at + 2 >= text.size() || !from_hex(text.substr(at + 1, 2))) return false;
  }
  return true;
}

bool parse(std::string_view text, Url& url) {
  for (const char c : text) {
    if (static_cast<unsigned char>(c) < ' ' || c == 0x7F) return false;
  }
  if (text == "*") return url.path = text, true;
  if (!text.starts_with('/')) {
    const size_t colon = text.find(':');
    if (colon == kNone || colon == 0 || is_digit(text[0])) return false;
    url.scheme = text.substr(0, colon);
    for (const char c : url.scheme) {
      if ((!is_name_char(c) && c != '+' && c != '-' && c != '.') || c == '_') return false;
    }
    text.remove_prefix(colon + 1);
    if (text.starts_with("//")) {
      url.host = text.substr(2, text.find_first_of("/?", 2) - 2);
      text.remove_prefix(url.host.size() + 2);
      const size_t user = url.host.rfind('@');
      if (user != kNone) url.host.remove_prefix(user + 1);
    }
  }
  const size_t question = text.find('?');
  if (text.starts_with('/')) url.path = text.substr(0, question);  // else it is opaque
  if (question != kNone) url.query = text.substr(question + 1);
  for (const char c : url.port()) {
    if (!is_digit(c)) return false;
  }
  return url.host.find_first_of(" #\\^`{|}") == kNone && has_valid_escapes(url.host) &&
         has_valid_escapes(url.path);
}

std::string decoded(std::string_view text, char plus = ' ') {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = text[i] == '%' ? from_hex(text.substr(i + 1, 2)) : std::nullopt;
    if (byte && byte->size() == 1) {
      out += *byte;
      i += 2;
    } else {
      out += text[i] == '+' ? plus : text[i];
    }
  }
  return out;
}

// Go's URL.EscapedPath: as it was written if that is a valid encoding, else encoded anew.
std::string escaped_path(std::string_view path) {
  const auto is_plain = [](char c, std::string_view more) {
    return is_name_char(c) || more.find(c) != kNone;
  };
  if (std::ranges::all_of(path, [&](char c) { return is_plain(c, "-.~$&+,/:;=@!'()*[]%"); }))
    return std::string(path);
  std::string out;
  for (const char c : decoded(path, '+')) {
    const auto byte = static_cast<unsigned char>(c);
    constexpr std::string_view kDigits = "0123456789ABCDEF";
    if (is_plain(c, "-.~$&+,/:;=@"))
      out += c;
    else
      out += {'%', kDigits[byte >> 4], kDigits[byte & 15]};
  }
  return out;
}

// "a=1&a=2&b" -> {"a": ["1", "2"], "b": [""]}
Value query_map(Evaluation& evaluation, std::string_view query) {
  std::vector<std::string_view> pairs = split(query, '&');
  std::erase_if(pairs, [](std::string_view pair) {
    return pair.empty() || pair.find(';') != kNone || !has_valid_escapes(pair);
  });
  Value* items = evaluation.make(pairs.size() * 3);
  if (items == nullptr) return error(kCostExceeded);
  Value* values = items + pairs.size() * 2;
  Value map = list(items, 0);
  map.type = Type::kMap;
  for (const std::string_view pair : pairs) {
    const Value name = evaluation.keep(decoded(pair.substr(0, pair.find('='))));
    Value known;
    if (find(evaluation, map, name, known)) continue;
    const Value* const first = values;
    for (const std::string_view other : pairs) {
      const size_t end = std::min(other.find('='), other.size());
      if (decoded(other.substr(0, end)) != name.text()) continue;
      *values++ = evaluation.keep(decoded(other.substr(std::min(end + 1, other.size()))));
    }
    items[map.size++] = name;
    items[map.size++] = list(first, static_cast<size_t>(values - first));
    if (evaluation.exhausted()) return error(kCostExceeded);
  }
  return map;
}

}  // namespace

Value make_url(Evaluation& evaluation, const Value* arguments, char which) {
  Url url;
  const std::string_view given = arguments[0].text();
  const bool good = parse(given, url);
  if (which == 'i') return boolean(good);
  if (good) return text(given, Type::kUrl);
  return evaluation.fail({"URL parse error during conversion from string: parse \"", given,
                          "\": invalid URI for request"});
}

Value url_part(Evaluation& evaluation, const Value* arguments, char which) {
  Url url;
  const std::string_view whole = arguments[0].text();
  parse(whole.substr(0, whole.find('#')), url);
  switch (which) {
    case 's':
      return evaluation.keep(lower_case(url.scheme));
    case 'h':
      return text(url.host);
    case 'n':
      return text(url.name());
    case 'p':
      return text(url.port());
    case 'e':
      return evaluation.keep(escaped_path(url.path));
    default:
      return query_map(evaluation, url.query);
  }
}

}  // namespace coracle::cel
