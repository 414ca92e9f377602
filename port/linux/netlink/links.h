// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/host_network.h"
#include "port/links.h"

namespace coracle::port_linux {

class RouteLinks : public port::Links, public port::HostNetwork {
 public:
  Result<> ensure_bridge(const std::string& name, const std::vector<Cidr>& addresses) override;
  Result<> connect_pod(const port::PodLink& pod) override;
  Result<> remove_link(const std::string& name) override;
  Result<std::vector<std::string>> links_with_prefix(const std::string& prefix) override;
  Result<> ensure_route(const Cidr& destination, const std::string& link) override;
  Result<> ensure_route_via(const Cidr& destination, const Ip& gateway) override;
  Result<std::vector<Cidr>> routes_via_gateways() override;
  Result<> remove_route(const Cidr& destination) override;
  Result<std::vector<port::HostAddress>> addresses() override;

  Result<port::NetworkState> read_state() override;
  Result<> set_mtu(const std::string& link, uint32_t mtu) override;
  Result<> remove_address(const std::string& link, const Cidr& address) override;
  Result<std::string> find_forward_drop(const Cidr& pods, const std::string& pod_link) override;
};

}  // namespace coracle::port_linux
