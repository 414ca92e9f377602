// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/controller/load_balancer_status.h"

#include <algorithm>

#include "api/conditions.h"
#include "api/load_balancer.h"
#include "api/network/address_pool.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "network/api/balancer_annotations.h"

namespace coracle::controllers {

bool has_foreign_status(const Now& now, json::Node service) {
  const auto lists = [&](std::string_view type, json::Node address) {
    const json::Node condition = api::find_condition(service["status"], type);
    return condition["status"].string() == "True" &&
           has_word(condition["message"].string(), ' ', address.string());
  };
  for (const json::Node ingress : service["status"]["loadBalancer"]["ingress"]) {
    const std::optional<Ip> address = parse_ip(ingress["ip"].string());
    if (!address) return true;
    if (lists(kNodesCondition, ingress["ip"]) || lists(api::kPoolCondition, ingress["ip"]))
      continue;
    if (std::ranges::none_of(now.census.nodes(), [&](const auto& node) {
          return *address == Ip(node.second.address) || address == node.second.address6;
        }))
      return true;
  }
  return false;
}

bool uses_pool(const Now& now, json::Node service) {
  return now.balances && api::may_use_pool(service) && !has_foreign_status(now, service) &&
         (now.pool != nullptr || !api::pool_addresses(service).empty());
}

std::string ingress_addresses(json::Node service) {
  std::string addresses;
  for (const json::Node ingress : service["status"]["loadBalancer"]["ingress"])
    addresses += join({" ", ingress["ip"].string()});
  return addresses;
}

void set_ingress_addresses(json::Node service, std::string_view addresses) {
  const json::Node balancer = service.object("status").object("loadBalancer");
  balancer.clear();
  for (const std::string_view address : split(addresses, ' ')) {
    if (address.empty()) continue;
    const json::Node ingress = balancer.array("ingress").append_object();
    ingress.set("ip", address);
    ingress.set("ipMode", "VIP");
  }
}

bool remove_service_condition(json::Node service, std::string_view type) {
  const json::Node status = service["status"];
  const json::Node condition = api::find_condition(status, type);
  if (!condition) return false;
  status["conditions"].remove_child(condition);
  if (status["conditions"].size() == 0) status.remove("conditions");
  return true;
}

void warn_of_ignored_annotations(const Parsed& service, bool uses_pool, api::Plan& plan) {
  std::string warning = api::ignored_balancer_annotations(service.node, uses_pool);
  if (!warning.empty())
    plan.notes.push_back(
        {service.ref, true, "AnnotationIgnored", std::move(warning), plan.calls.size()});
}

}  // namespace coracle::controllers
