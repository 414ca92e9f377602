// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/host_ports.h"

#include <set>
#include <tuple>

#include "base/search.h"

namespace coracle::api {

std::vector<HostPort> host_ports(json::Node pod_spec) {
  std::vector<HostPort> ports;
  const auto add = [&ports](json::Node container) {
    for (const json::Node port : container["ports"]) {
      if (port["hostPort"].integer() <= 0) continue;
      const std::string_view address = port["hostIP"].string();
      ports.push_back({std::string(address.empty() ? "0.0.0.0" : address),
                       std::string(port["protocol"].string("TCP")), port["hostPort"].integer(),
                       port["containerPort"].integer()});
    }
  };
  for (const json::Node container : pod_spec["initContainers"])
    if (container["restartPolicy"].string() == "Always") add(container);
  for (const json::Node container : pod_spec["containers"])
    add(container);
  return ports;
}

bool may_have_host_ports(const Object& pod) {
  return contains(pod.after_metadata(), "\"hostPort\"");
}

std::vector<HostPort> host_ports(const Object& pod) {
  if (!may_have_host_ports(pod)) return {};
  json::Tree tree;
  return host_ports(pod.parse(tree)["spec"]);
}

bool conflict(const std::vector<HostPort>& wanted, const std::vector<HostPort>& taken) {
  constexpr std::string_view kAnyAddress = "0.0.0.0";
  if (wanted.empty() || taken.empty()) return false;
  std::set<std::tuple<int64_t, std::string_view, std::string_view>> index;
  for (const HostPort& port : wanted)
    index.emplace(port.port, port.protocol, port.address);
  for (const HostPort& port : taken) {
    const auto first = index.lower_bound({port.port, port.protocol, {}});
    if (first == index.end() || std::get<0>(*first) != port.port ||
        std::get<1>(*first) != port.protocol)
      continue;
    if (port.address == kAnyAddress || index.contains({port.port, port.protocol, kAnyAddress}) ||
        index.contains({port.port, port.protocol, port.address}))
      return true;
  }
  return false;
}

}  // namespace coracle::api
