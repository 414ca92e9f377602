// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/server_routes.h"

#include "base/ip.h"

namespace coracle::client {

namespace {

port::Endpoint route_endpoint(std::string_view text) {
  HostPort parsed = parse_host_port(text, 0).value_or(HostPort());
  return {std::move(parsed.host), parsed.port};
}

void add_route(DialOrder& order, std::string_view text) {
  if (text.empty()) return;
  port::Endpoint server = route_endpoint(text);
  for (const port::Endpoint& each : order.servers) {
    if (each.host == server.host && each.port == server.port) return;
  }
  order.servers.push_back(std::move(server));
}

// A server that advertises its own address is reached there from both sides.
bool is_only_for_inside(const api::ServerAddress& server) {
  return server.own != server.forwarded;
}

}  // namespace

void ServerRoutes::on_servers(std::vector<api::ServerAddress> servers) {
  if (servers.empty() || servers == servers_) return;
  // The removal of the server in use does not put the agent outside.
  if (!servers_.empty() && forwarded().empty()) in_use_.clear();
  servers_ = std::move(servers);
  probed_ = 0;
}

void ServerRoutes::on_connected(const port::Endpoint& server) {
  in_use_ = parse_ip(server.host) ? host_and_port(server.host, server.port) : std::string();
  probed_ = 0;
}

std::optional<port::Endpoint> ServerRoutes::next_probe() {
  while (!forwarded().empty() && probed_ < servers_.size()) {
    const api::ServerAddress& server = servers_[probed_++];
    if (server.is_ready && is_only_for_inside(server)) return route_endpoint(server.own);
  }
  return std::nullopt;
}

std::string_view ServerRoutes::forwarded() const {
  for (const api::ServerAddress& server : servers_) {
    if (server.own == in_use_ && is_only_for_inside(server)) return {};
  }
  return servers_.empty() ? std::string_view() : in_use_;
}

DialOrder ServerRoutes::dial_order() const {
  const bool is_outside = !forwarded().empty();
  DialOrder order;
  add_route(order, forwarded());
  for (const api::ServerAddress& server : servers_)
    add_route(order, is_outside ? server.forwarded : server.own);
  order.preferred = order.servers.size();
  for (const api::ServerAddress& server : servers_)
    add_route(order, is_outside ? server.own : server.forwarded);
  return order;
}

}  // namespace coracle::client
