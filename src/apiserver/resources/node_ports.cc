// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/node_ports.h"

#include <map>

#include "api/load_balancer.h"
#include "api/schema/errors.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr int kRandomTries = 64;
constexpr int64_t kNodePorts = kNodePortLast - kNodePortFirst + 1;

Error refuse(json::Node service, std::string_view path, int64_t port, std::string_view why) {
  api::Errors errors;
  errors.invalid(path, port, why);
  return errors.to_error("Service", service["metadata"]["name"].string());
}

std::set<int64_t> node_ports_of(json::Node service) {
  std::set<int64_t> ports = {service["spec"]["healthCheckNodePort"].integer()};
  for (const json::Node port : service["spec"]["ports"])
    ports.insert(port["nodePort"].integer());
  return ports;
}

}  // namespace

Result<std::vector<int64_t>> NodePorts::fill(json::Node service,
                                             json::Node old,
                                             const std::string& owner) {
  const json::Node spec = service["spec"];
  Filling filling{service, owner, node_ports_of(old), node_ports_of(service)};
  std::set<int64_t> taken;
  // The same port number over another protocol shares its node port, as upstream gives them out.
  std::map<int64_t, json::Node> first_by_number;
  size_t index = 0;
  for (const json::Node port : spec["ports"]) {
    const size_t at = index++;
    if (port["nodePort"].integer() == 0 && !api::needs_node_ports(spec)) continue;
    const std::string path = api::field(api::item("spec.ports", at), "nodePort");
    const json::Node first = first_by_number.emplace(port["port"].integer(), port).first->second;
    if (port["nodePort"].integer() != 0)
      TRY(check_given(filling, path, port["nodePort"].integer()));
    else if (first["protocol"].string() != port["protocol"].string())
      port.set("nodePort", first["nodePort"].integer());
    else
      port.set("nodePort", TRY(find_free(filling, path)));
    taken.insert(port["nodePort"].integer());
  }
  if (api::has_health_check(spec)) taken.insert(TRY(fill_health_port(filling)));
  std::erase_if(taken, [&filling](int64_t port) { return filling.before.contains(port); });
  return std::vector<int64_t>(taken.begin(), taken.end());
}

Result<> NodePorts::reassign(json::Node service, const std::string& owner, int64_t port) {
  Filling filling{service, owner, {}, node_ports_of(service)};
  const int64_t free = TRY(find_free(filling, "spec.ports"));
  const json::Node spec = service["spec"];
  if (spec["healthCheckNodePort"].integer() == port) spec.set("healthCheckNodePort", free);
  for (const json::Node each : spec["ports"]) {
    if (each["nodePort"].integer() == port) each.set("nodePort", free);
  }
  return {};
}

Result<int64_t> NodePorts::fill_health_port(Filling& filling) {
  const std::string path = "spec.healthCheckNodePort";
  const json::Node spec = filling.service["spec"];
  int64_t port = spec["healthCheckNodePort"].integer();
  if (port == 0) port = TRY(find_free(filling, path));
  TRY(check_given(filling, path, port));
  for (const json::Node each : spec["ports"]) {
    if (each["nodePort"].integer() == port)
      return refuse(filling.service, path, port, "provided port is already allocated");
  }
  spec.set("healthCheckNodePort", port);
  return port;
}

Result<> NodePorts::check_given(const Filling& filling,
                                const std::string& path,
                                int64_t wanted) const {
  if (wanted < kNodePortFirst || wanted > kNodePortLast)
    return refuse(filling.service, path, wanted,
                  "provided port is not in the valid range. The range of valid ports is "
                  "30000-32767");
  if (!filling.before.contains(wanted) &&
      allocations_.held_by_other(static_cast<uint64_t>(wanted), filling.owner))
    return refuse(filling.service, path, wanted, "provided port is already allocated");
  return {};
}

// At random, so that concurrent requests seldom choose the same one.
Result<int64_t> NodePorts::find_free(Filling& filling, const std::string& path) {
  uint64_t offset = 0;
  for (int64_t tries = 0; tries < kRandomTries + kNodePorts; ++tries) {
    offset = (tries < kRandomTries ? random_.next() : offset + 1) % uint64_t{kNodePorts};
    const int64_t port = kNodePortFirst + static_cast<int64_t>(offset);
    if (!allocations_.held_by_other(static_cast<uint64_t>(port), filling.owner) &&
        filling.used.insert(port).second)
      return port;
  }
  return refuse(filling.service, path, 0,
                join({"failed to allocate a nodePort: range is full (the limit is ",
                      std::to_string(kNodePorts), " node ports)"}));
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
