// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/node_ports.h"

#include <algorithm>

#include "api/load_balancer.h"
#include "api/schema/errors.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr int kRandomTries = 64;
constexpr int64_t kNodePorts = kNodePortLast - kNodePortFirst + 1;

// pkg/registry/core/service/storage, needsNodePort.
bool needs_node_ports(json::Node spec) {
  if (spec["type"].string() == "NodePort") return true;
  return spec["type"].string() == "LoadBalancer" &&
         spec["allocateLoadBalancerNodePorts"].boolean(true);
}

Error refuse(json::Node service, std::string_view path, int64_t port, std::string_view why) {
  api::Errors errors;
  errors.invalid(path, port, why);
  return errors.to_error("Service", service["metadata"]["name"].string());
}

// The same port number over another protocol shares its node port, as upstream gives them out.
int64_t shared_node_port(json::Node ports, size_t index) {
  const json::Node port = ports.at(index);
  for (size_t i = 0; i < index; ++i) {
    const json::Node other = ports.at(i);
    if (other["port"].integer() == port["port"].integer() &&
        other["protocol"].string() != port["protocol"].string())
      return other["nodePort"].integer();
  }
  return 0;
}

bool has_node_port(json::Node service, int64_t node_port) {
  for (const json::Node port : service["spec"]["ports"]) {
    if (port["nodePort"].integer() == node_port) return true;
  }
  return service["spec"]["healthCheckNodePort"].integer() == node_port;
}

}  // namespace

Result<std::vector<int64_t>> NodePorts::fill(json::Node service,
                                             json::Node old,
                                             const std::string& owner) {
  std::vector<int64_t> taken;
  const json::Node ports = service["spec"]["ports"];
  for (size_t i = 0; i < ports.size(); ++i) {
    TRY(fill_port(service, old, i, owner));
    const int64_t port = ports.at(i)["nodePort"].integer();
    if (port != 0 && !has_node_port(old, port) && std::ranges::find(taken, port) == taken.end())
      taken.push_back(port);
  }
  if (api::has_health_check(service["spec"])) {
    const int64_t port = TRY(fill_health_port(service, old, owner));
    if (!has_node_port(old, port)) taken.push_back(port);
  }
  return taken;
}

Result<int64_t> NodePorts::fill_health_port(json::Node service,
                                            json::Node old,
                                            const std::string& owner) {
  const std::string path = "spec.healthCheckNodePort";
  const json::Node spec = service["spec"];
  int64_t port = spec["healthCheckNodePort"].integer();
  if (port == 0) port = TRY(find_free(service, path, owner));
  TRY(check_given(service, old, path, port, owner));
  for (const json::Node each : spec["ports"]) {
    if (each["nodePort"].integer() == port)
      return refuse(service, path, port, "provided port is already allocated");
  }
  spec.set("healthCheckNodePort", port);
  return port;
}

Result<> NodePorts::fill_port(json::Node service,
                              json::Node old,
                              size_t index,
                              const std::string& owner) {
  const json::Node spec = service["spec"];
  const json::Node port = spec["ports"].at(index);
  const std::string path = api::field(api::item("spec.ports", index), "nodePort");
  const int64_t wanted = port["nodePort"].integer();
  if (wanted == 0 && !needs_node_ports(spec)) return {};
  if (wanted == 0) {
    const int64_t shared = shared_node_port(spec["ports"], index);
    port.set("nodePort", shared != 0 ? shared : TRY(find_free(service, path, owner)));
    return {};
  }
  return check_given(service, old, path, wanted, owner);
}

Result<> NodePorts::check_given(json::Node service,
                                json::Node old,
                                const std::string& path,
                                int64_t wanted,
                                const std::string& owner) const {
  if (wanted < kNodePortFirst || wanted > kNodePortLast)
    return refuse(service, path, wanted,
                  "provided port is not in the valid range. The range of valid ports is "
                  "30000-32767");
  if (!has_node_port(old, wanted) &&
      allocations_.held_by_other(static_cast<uint64_t>(wanted), owner))
    return refuse(service, path, wanted, "provided port is already allocated");
  return {};
}

// At random, so that concurrent requests seldom choose the same one.
Result<int64_t> NodePorts::find_free(json::Node service,
                                     const std::string& path,
                                     const std::string& owner) {
  uint64_t offset = 0;
  for (int64_t tries = 0; tries < kRandomTries + kNodePorts; ++tries) {
    offset = (tries < kRandomTries ? random_.next() : offset + 1) % uint64_t{kNodePorts};
    const int64_t port = kNodePortFirst + static_cast<int64_t>(offset);
    if (!allocations_.held_by_other(static_cast<uint64_t>(port), owner) &&
        !has_node_port(service, port))
      return port;
  }
  return refuse(service, path, 0, "failed to allocate a nodePort: range is full");
}

void NodePorts::update(const std::string& owner, json::Node before, json::Node after) {
  for (const json::Node port : before["spec"]["ports"])
    allocations_.remove(static_cast<uint64_t>(port["nodePort"].integer()), owner);
  allocations_.remove(static_cast<uint64_t>(before["spec"]["healthCheckNodePort"].integer()),
                      owner);
  if (const int64_t taken = after["spec"]["healthCheckNodePort"].integer(); taken != 0)
    allocations_.add(static_cast<uint64_t>(taken), owner);
  for (const json::Node port : after["spec"]["ports"]) {
    if (const int64_t taken = port["nodePort"].integer(); taken != 0)
      allocations_.add(static_cast<uint64_t>(taken), owner);
  }
}

}  // namespace coracle::apiserver
