// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/status/node_status.h"

#include "api/ports.h"
#include "api/quantity.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "network/api/pod_network.h"
#include "node/device/devices.h"
#include "node/runtime/runtime.h"

namespace coracle::node {

namespace {

constexpr size_t kImagesListed = 50;  // upstream nodeStatusMaxImages

struct Condition {
  std::string_view type;
  bool value;
  std::string_view reason;
  std::string message;
};

void put_condition(json::Node list, json::Node stored, const Condition& condition, Wall now) {
  const std::string_view status = condition.value ? "True" : "False";
  std::string since = rfc3339(now);
  for (const json::Node old : stored["conditions"]) {
    if (old["type"].string() == condition.type && old["status"].string() == status)
      since = old["lastTransitionTime"].string(since);
  }
  const json::Node row = list.append_object();
  row.set("type", condition.type);
  row.set("status", status);
  row.set("lastHeartbeatTime", rfc3339(now));
  row.set("lastTransitionTime", since);
  row.set("reason", condition.reason);
  row.set("message", condition.message);
}

void put_conditions(json::Node status, json::Node stored, const NodeFacts& facts) {
  const json::Node list = status.array("conditions");
  const bool memory = facts.pressure.memory();
  const bool disk = facts.pressure.storage();
  const bool pids = facts.pressure.process_ids();
  put_condition(list, stored,
                {"MemoryPressure", memory,
                 memory ? "KubeletHasInsufficientMemory" : "KubeletHasSufficientMemory",
                 memory ? "kubelet has insufficient memory available"
                        : "kubelet has sufficient memory available"},
                facts.now);
  put_condition(list, stored,
                {"DiskPressure", disk, disk ? "KubeletHasDiskPressure" : "KubeletHasNoDiskPressure",
                 disk ? "kubelet has disk pressure" : "kubelet has no disk pressure"},
                facts.now);
  put_condition(
      list, stored,
      {"PIDPressure", pids, pids ? "KubeletHasInsufficientPID" : "KubeletHasSufficientPID",
       pids ? "kubelet has insufficient PID available" : "kubelet has sufficient PID available"},
      facts.now);
  const PodNetwork* network = facts.options.network;
  if (const NetworkStatus now = network ? network->status() : NetworkStatus(); !now.reason.empty())
    put_condition(list, stored, {"NetworkDegraded", true, now.reason, now.message}, facts.now);
  Condition ready{"Ready", true, "KubeletReady", "kubelet is posting ready status"};
  if (!facts.network_problem.empty())
    ready = {"Ready", false, "KubeletNotReady",
             join({"container runtime network not ready: ", facts.network_problem})};
  if (const std::string problem = facts.runtime.problem(); !problem.empty())
    ready = {"Ready", false, "KubeletNotReady", problem};
  if (!facts.problem.message.empty())
    ready = {"Ready", false, facts.problem.reason, facts.problem.message};
  put_condition(list, stored, ready, facts.now);
  for (const json::Node old : stored["conditions"]) {
    if (!is_own_condition(old["type"].string())) list.append(old);
  }
}

void put_resources(json::Node status, const NodeFacts& facts) {
  const AgentOptions& options = facts.options;
  const auto total = static_cast<int64_t>(facts.space.total);
  const json::Node capacity = status.object("capacity");
  capacity.set("cpu", std::to_string(facts.machine.cpus));
  capacity.set("ephemeral-storage", api::bytes_quantity(total));
  capacity.set("memory", api::bytes_quantity(facts.machine.memory_bytes));
  capacity.set("pods", std::to_string(options.pods_max));
  const json::Node left = status.object("allocatable");
  left.set("cpu", api::millis_quantity(facts.machine.cpus * 1000 - options.reserved_cpu_millis));
  left.set("ephemeral-storage", api::bytes_quantity(total / 10 * 9));
  left.set("memory",
           api::bytes_quantity(facts.machine.memory_bytes - options.reserved_memory_bytes));
  left.set("pods", std::to_string(options.pods_max));
  // What somebody else advertises (example.com/dongle) can be given out whole.
  for (const json::Node other : left) {
    if (other.key().find('/') != std::string_view::npos && !capacity[other.key()])
      left.set_null(other.key());
  }
  for (const json::Node other : capacity) {
    if (other.key().find('/') != std::string_view::npos) left.set(other.key(), other);
  }
  if (options.devices != nullptr) options.devices->put_resources(capacity, left);
}

void put_images(json::Node status, const Images& images) {
  std::vector<const Image*> all;
  for (const Image& image : images.all())
    all.push_back(&image);
  sort(all, [](const Image* a, const Image* b) { return a->bytes > b->bytes; });
  if (all.size() > kImagesListed) all.resize(kImagesListed);
  status.remove("images");
  for (const Image* image : all) {
    const json::Node row = status.array("images").append_object();
    const json::Node names = row.array("names");
    // The scheduler recognizes a pulled image by the kubelet's order: the digests come first.
    const bool digests_first = image->source == ImageSource::kPulled;
    for (const bool digests : {digests_first, !digests_first}) {
      for (const std::string& name : image->names) {
        if (is_digest_name(name) == digests) names.append(std::string_view(name));
      }
    }
    if (image->names.empty()) names.append(std::string_view(image->id));
    row.set("sizeBytes", static_cast<int64_t>(image->bytes));
  }
}

void put_node_info(json::Node status, const NodeFacts& facts) {
  const Machine& machine = facts.machine;
  const json::Node at = status.object("nodeInfo");
  at.set("architecture", architecture());
  at.set("bootID", machine.boot_id);
  if (const std::string version = facts.runtime.version();
      !version.empty() || !at["containerRuntimeVersion"])
    at.set("containerRuntimeVersion", version);
  at.set("kernelVersion", machine.kernel_version);
  at.set("kubeProxyVersion", "");
  at.set("kubeletVersion", facts.options.kubelet_version);
  at.set("machineID", machine.machine_id);
  at.set("operatingSystem", "linux");
  at.set("osImage", machine.os_image);
  at.set("systemUUID", machine.system_uuid);
}

}  // namespace

bool is_own_condition(std::string_view type) {
  return type == "MemoryPressure" || type == "DiskPressure" || type == "PIDPressure" ||
         type == "Ready" || type == "NetworkDegraded";
}

json::Node make_node_status(json::Tree& tree, json::Node stored, const NodeFacts& facts) {
  const json::Node status = stored.is_object() ? tree.detached(stored) : tree.detached_object();
  status.remove("addresses");
  const json::Node addresses = status.array("addresses");
  const auto add_address = [&](std::string_view type, std::string_view address) {
    const json::Node row = addresses.append_object();
    row.set("type", type);
    row.set("address", address);
  };
  for (const std::string_view ip : split(facts.node_ip, ',')) {
    if (!ip.empty()) add_address("InternalIP", ip);
  }
  for (const Ip& ip : facts.options.external_ips)
    add_address("ExternalIP", ip.text());
  add_address("Hostname", facts.options.node_name);
  put_resources(status, facts);
  status.remove("conditions");
  put_conditions(status, stored, facts);
  put_images(status, facts.images);
  put_node_info(status, facts);
  status.object("daemonEndpoints").object("kubeletEndpoint").set("Port", api::kAgentPort);
  return status;
}

bool node_status_differs(json::Node a, json::Node b) {
  json::Tree left_tree;
  json::Tree right_tree;
  const json::Node left = left_tree.make_root(a);
  const json::Node right = b ? right_tree.make_root(b) : right_tree.make_object();
  for (const json::Node status : {left, right}) {
    for (const json::Node condition : status["conditions"])
      condition.remove("lastHeartbeatTime");
  }
  return !json::equal(left, right);
}

}  // namespace coracle::node
