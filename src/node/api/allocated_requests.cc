// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/allocated_requests.h"

#include <algorithm>

#include "api/quantity.h"
#include "node/api/spec.h"

namespace coracle::node {
namespace {

using RequestAmounts = std::map<std::string, int64_t>;

RequestAmounts read_request_amounts(json::Node list) {
  RequestAmounts amounts;
  for (const json::Node each : list)
    amounts[std::string(each.key())] = resource_amount(each.key(), each.string());
  return amounts;
}

void add_request_amounts(RequestAmounts& sum, const RequestAmounts& more) {
  for (const auto& [name, amount] : more)
    sum[name] = api::capped_sum(sum[name], amount);
}

}  // namespace

json::Node resources_in_force(json::Node owner, const std::string& recorded, json::Tree& tree) {
  if (recorded.empty()) return owner["resources"];
  const Result<json::Node> parsed = tree.parse(recorded);
  return parsed ? *parsed : owner["resources"];
}

// An init container runs beside the sidecars that come before it.
std::map<std::string, std::string> allocated_requests(json::Node pod, const PodRecord& record) {
  RequestAmounts running;
  RequestAmounts peak;
  json::Tree tree;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  for (size_t i = 0; i < specs.size() && i < record.containers.size(); ++i) {
    const RequestAmounts own = read_request_amounts(
        resources_in_force(specs[i].node, record.containers[i].resources, tree)["requests"]);
    for (const auto& [name, amount] : own)
      peak[name] = std::max(peak[name], api::capped_sum(running[name], amount));
    if (!specs[i].init || specs[i].sidecar) add_request_amounts(running, own);
  }
  const json::Node of_pod = resources_in_force(pod["spec"], record.resources, tree);
  for (const auto& [name, amount] : read_request_amounts(of_pod["requests"]))
    peak[name] = amount;
  add_request_amounts(peak, read_request_amounts(pod["spec"]["overhead"]));
  std::map<std::string, std::string> quantities;
  for (const auto& [name, amount] : peak) {
    const bool is_count = name.find('/') != std::string::npos;
    const std::string text = name == "cpu" ? api::millis_quantity(amount)
                             : is_count    ? std::to_string(amount)
                                           : api::bytes_quantity(amount);
    quantities[name] = api::canonical_quantity(text).value_or(text);
  }
  for (const json::Node amount : of_pod["requests"]) {  // as written, without rounding
    if (!pod["spec"]["overhead"][amount.key()])
      quantities[std::string(amount.key())] = amount.string();
  }
  return quantities;
}

}  // namespace coracle::node
