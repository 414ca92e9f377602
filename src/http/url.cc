// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/url.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/ip.h"
#include "http/message.h"

namespace coracle::http {
namespace {

std::string percent_decode(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto byte = text.front() == '%' && text.size() >= 3
                          ? from_hex(lower_case(text.substr(1, 2)))
                          : std::nullopt;
    out += byte ? byte->front() : text.front();
    text.remove_prefix(byte ? 3 : 1);
  }
  return out;
}

bool is_host_name(std::string_view host) {
  return !host.empty() && std::ranges::all_of(host, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
  });
}

Result<> read_authority(std::string_view authority, Url& url) {
  if (const size_t at = authority.rfind('@'); at != std::string_view::npos) {
    url.user_info = percent_decode(authority.substr(0, at));
    authority.remove_prefix(at + 1);
  }
  url.port = url.tls ? 443 : 80;
  const size_t colon = authority.rfind(':');
  if (colon != std::string_view::npos && !authority.ends_with(']')) {
    const std::string_view digits = authority.substr(colon + 1);
    const uint64_t port = digits.empty() ? url.port : parse_unsigned(digits).value_or(0);
    if (port == 0 || port > UINT16_MAX) return fail(Code::kBadRequest, "invalid port in URL");
    url.port = static_cast<uint16_t>(port);
    authority = authority.substr(0, colon);
  }
  const bool bracketed = authority.starts_with('[') && authority.ends_with(']');
  url.host = lower_case(bracketed ? authority.substr(1, authority.size() - 2) : authority);
  if (bracketed ? !parse_ip(url.host) : !is_host_name(url.host))
    return fail(Code::kBadRequest, "invalid host in URL");
  return {};
}

// RFC 3986 5.2.4
std::string without_dot_segments(std::string_view target) {
  const size_t query = std::min(target.find('?'), target.size());
  const std::vector<std::string_view> segments = split(target.substr(1, query - 1), '/');
  std::string path;
  for (const std::string_view& segment : segments) {
    const bool is_dots = segment == "." || segment == "..";
    if (segment == ".." && !path.empty()) path.resize(path.rfind('/'));
    if (!is_dots || &segment == &segments.back()) path.append("/").append(is_dots ? "" : segment);
  }
  return path.append(target.substr(query));
}

std::string absolute_reference(const Url& base, std::string_view reference) {
  const size_t delimiter = reference.find_first_of(":/?#");
  if (delimiter != std::string_view::npos && reference[delimiter] == ':')
    return std::string(reference);
  if (reference.starts_with("//")) return join({base.tls ? "https:" : "http:", reference});
  if (reference.starts_with('/')) return join({base.origin(), reference});
  if (reference.empty() || reference.starts_with('#')) return base.origin() + base.target;
  std::string path = base.target.substr(0, base.target.find('?'));
  if (!reference.starts_with('?')) path.resize(path.rfind('/') + 1);
  return join({base.origin(), path, reference});
}

}  // namespace

std::string Url::authority() const {
  std::string text = host_and_port(host, std::to_string(port));
  if (port == (tls ? 443 : 80)) text.resize(text.rfind(':'));
  return text;
}

std::string Url::origin() const {
  return join({tls ? "https://" : "http://", authority()});
}

std::string Url::redacted() const {
  return origin() + target.substr(0, target.find('?'));
}

Result<Url> parse_url(std::string_view text) {
  if (std::ranges::any_of(text,
                          [](char c) { return static_cast<uint8_t>(c) <= 0x20 || c == 0x7f; }))
    return fail(Code::kBadRequest, "space or control character in URL");
  const size_t separator = text.find("://");
  const std::string scheme = lower_case(text.substr(0, separator));
  if (separator == std::string_view::npos || (scheme != "http" && scheme != "https"))
    return fail(Code::kBadRequest, "the URL must begin with https:// or http://");
  Url url;
  url.tls = scheme == "https";
  text = text.substr(separator + 3);
  text = text.substr(0, text.find('#'));
  const size_t end = std::min(text.find_first_of("/?"), text.size());
  TRY(read_authority(text.substr(0, end), url));
  text.remove_prefix(end);
  url.target = join({text.starts_with('/') ? "" : "/", text});
  return url;
}

std::string escape_target(std::string_view text) {
  text = text.substr(0, text.find('#'));
  const size_t query = text.find('?');
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const bool is_stray_percent =
        c == '%' && (at + 2 >= text.size() || !from_hex(lower_case(text.substr(at + 1, 2))));
    const bool is_unsafe_in_path =
        is_stray_percent || std::string_view("\"<>\\^`{|}").find(c) != std::string_view::npos;
    const auto byte = static_cast<uint8_t>(c);
    if (byte <= 0x20 || byte >= 0x7f || (at < query && is_unsafe_in_path))
      out += percent_encode({&c, 1});
    else
      out += c;
  }
  return out;
}

Result<Url> resolve_url(const Url& base, std::string_view reference) {
  const std::string text = absolute_reference(base, reference);
  const size_t authority = std::min(text.find("://"), text.size()) + 3;
  const size_t target = std::min(text.find_first_of("/?#", authority), text.size());
  Url url = TRY(parse_url(text.substr(0, target) + escape_target(text.substr(target))));
  url.target = without_dot_segments(url.target);
  return url;
}

}  // namespace coracle::http
