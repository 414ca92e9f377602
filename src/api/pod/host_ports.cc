// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/host_ports.h"

#include "base/search.h"

namespace coracle::api {

bool HostPort::conflicts_with(const HostPort& other) const {
  if (port != other.port || protocol != other.protocol) return false;
  return address == other.address || address == "0.0.0.0" || other.address == "0.0.0.0";
}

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
  for (const HostPort& one : wanted) {
    for (const HostPort& other : taken) {
      if (one.conflicts_with(other)) return true;
    }
  }
  return false;
}

}  // namespace coracle::api
