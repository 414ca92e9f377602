// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join_addresses.h"

#include <optional>

#include "api/ports.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "base/ip.h"

namespace coracle::cluster {

namespace {

// "192.0.2" and "192.0.2.300" are mistyped addresses, not names.
bool is_dns_name(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  return api::dns1123_subdomain_problem(host).empty() &&
         !parse_unsigned(host.substr(host.rfind('.') + 1));
}

std::optional<port::Endpoint> parse_join_address(std::string_view text) {
  constexpr std::string_view kScheme = "https://";
  if (text.starts_with(kScheme)) text.remove_prefix(kScheme.size());
  if (text.ends_with('/')) text.remove_suffix(1);
  const std::optional<HostPort> server = parse_host_port(text, api::kApiPort);
  if (!server || (!parse_ip(server->host) && !is_dns_name(server->host))) return std::nullopt;
  return port::Endpoint{server->host, server->port};
}

}  // namespace

Result<std::vector<port::Endpoint>> parse_join_addresses(std::string_view text) {
  std::vector<port::Endpoint> servers;
  for (const std::string_view each : split(text, ',')) {
    std::optional<port::Endpoint> server = parse_join_address(lower_case(trim(each)));
    if (!server) {
      return fail(Code::kBadRequest, join({"join: invalid server address \"", each,
                                           "\": use the form 192.0.2.1, 192.0.2.1:6443, "
                                           "[2001:db8::1]:6443 or gw1.example.net"}));
    }
    servers.push_back(std::move(*server));
  }
  if (servers.empty()) return fail(Code::kBadRequest, "join: no server address");
  return servers;
}

}  // namespace coracle::cluster
