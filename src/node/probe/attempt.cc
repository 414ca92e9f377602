// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/probe/attempt.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/ip.h"
#include "http/syntax.h"
#include "http/url.h"

namespace coracle::node {

namespace {

constexpr size_t kQuotedBytesMax = 1024;  // No Event has room for more.

uint16_t port_number(json::Node port, json::Node container) {
  if (port.is_integer()) return static_cast<uint16_t>(port.integer());
  for (const json::Node known : container["ports"]) {
    if (known["name"].string() == port.string())
      return static_cast<uint16_t>(known["containerPort"].integer());
  }
  return static_cast<uint16_t>(parse_unsigned(port.string()).value_or(0));
}

// The kubelet parses the path as a URL, and replaces its scheme and host.
std::string probe_target(std::string_view path) {
  if (path.starts_with("http://") || path.starts_with("https://"))
    path.remove_prefix(path.find('/'));
  if (path.starts_with("//") && !path.starts_with("///"))
    path.remove_prefix(std::min(path.find_first_of("/?#", 2), path.size()));
  return join({path.starts_with('/') ? "" : "/", http::escape_target(path)});
}

void read_http(json::Node http, Deed& deed) {
  const bool is_secure = http["scheme"].string() == "HTTPS";
  deed.way = is_secure ? Way::kHttps : Way::kHttp;
  deed.path = probe_target(http["path"].string());
  const std::string authority =
      host_and_port(deed.endpoint.host, std::to_string(deed.endpoint.port));
  deed.url =
      join({is_secure ? "https://" : "http://", authority, deed.path.substr(0, kQuotedBytesMax)});
  const std::pair<std::string_view, std::string_view> defaults[] = {
      {"Host", authority}, {"User-Agent", "kube-probe/1.36"}, {"Accept", "*/*"}};
  deed.headers.reserve(http["httpHeaders"].size() + std::size(defaults));
  for (const json::Node header : http["httpHeaders"])
    deed.headers.emplace_back(header["name"].string(), trim(header["value"].string()));
  // A header of the Pod replaces the default. An empty one removes it, except for Host.
  for (const auto& each : defaults) {
    const auto is_it = [&each](const auto& header) {
      return http::is_same_ignoring_case(header.first, each.first);
    };
    const bool is_given = std::ranges::any_of(deed.headers, is_it);
    std::erase_if(deed.headers,
                  [&](const auto& header) { return is_it(header) && header.second.empty(); });
    if (!is_given || (each.first == "Host" && std::ranges::none_of(deed.headers, is_it)))
      deed.headers.emplace_back(each.first, each.second);
  }
}

}  // namespace

Deed read_deed(json::Node action, json::Node container, std::string_view ip) {
  Deed deed;
  if (const json::Node exec = action["exec"]) {
    deed.way = Way::kCommand;
    deed.command = exec["command"] ? json::write(exec["command"]) : "[]";
    return deed;
  }
  const json::Node http = action["httpGet"];
  const json::Node grpc = action["grpc"];
  const json::Node way = http ? http : grpc ? grpc : action["tcpSocket"];
  // Neither a longer name nor this much of it can be resolved, and each attempt copies it.
  const std::string_view host = way["host"].string(ip).substr(0, kQuotedBytesMax);
  deed.endpoint = {std::string(host), port_number(way["port"], container)};
  if (http) read_http(http, deed);
  if (grpc) deed.way = Way::kGrpc;
  if (grpc) deed.service = grpc["service"].string();
  return deed;
}

std::unique_ptr<Attempt> begin_attempt(const AttemptPlace& place,
                                       const Deed& deed,
                                       Duration timeout,
                                       Attempt::Done done) {
  switch (deed.way) {
    case Way::kConnect:
      return connect_attempt(place, deed, timeout, std::move(done));
    case Way::kHttp:
    case Way::kHttps:
      return http_attempt(place, deed, timeout, std::move(done));
    case Way::kGrpc:
      return grpc_attempt(place, deed, timeout, std::move(done));
    case Way::kCommand:
      return command_attempt(place, deed, timeout, std::move(done));
  }
  return nullptr;
}

}  // namespace coracle::node
