// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/network/server_addresses.h"

#include <set>

#include "api/servers_annotation.h"
#include "base/bytes.h"
#include "base/ip.h"

namespace coracle::api {

namespace {

constexpr size_t kListedServersMax = 16;

std::string forward_of(std::string_view host, std::string_view annotation) {
  const std::string key = join({host, "="});
  for (const std::string_view entry : split(annotation, ',')) {
    if (!entry.starts_with(key)) continue;
    const std::optional<coracle::HostPort> to = parse_host_port(entry.substr(key.size()), 0);
    if (to && to->port != 0 && parse_ip(to->host)) return host_and_port(to->host, to->port);
  }
  return {};
}

}  // namespace

std::vector<ServerAddress> server_addresses(json::Node slice) {
  const int64_t port = slice["ports"].at(0)["port"].integer();
  if (port < 1 || port > UINT16_MAX) return {};
  const json::Node annotations = slice["metadata"]["annotations"];
  std::set<std::string_view> ready;
  std::set<std::string_view> hosts;
  for (const json::Node endpoint : slice["endpoints"]) {
    for (const json::Node address : endpoint["addresses"]) {
      ready.insert(address.string());
      hosts.insert(address.string());
    }
  }
  for (const std::string_view host : split(annotations[kServersAnnotation].string(), ','))
    hosts.insert(host);
  std::vector<ServerAddress> servers;
  for (const std::string_view host : hosts) {
    if (!parse_ip(host) || servers.size() == kListedServersMax) continue;
    servers.push_back({host_and_port(host, static_cast<uint16_t>(port)),
                       forward_of(host, annotations[kForwardedServersAnnotation].string()),
                       ready.contains(host)});
  }
  return servers;
}

std::vector<std::string> forwarded_backends(const std::vector<ServerAddress>& servers,
                                            std::string_view in_use) {
  std::vector<std::string> ready;
  bool is_advertised = false;
  for (const ServerAddress& server : servers) {
    is_advertised = is_advertised || server.forwarded == in_use;
    if (server.is_ready && !server.forwarded.empty()) ready.push_back(server.forwarded);
  }
  if (!is_advertised || ready.empty()) return {std::string(in_use)};
  return ready;
}

}  // namespace coracle::api
