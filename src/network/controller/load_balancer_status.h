// SPDX-License-Identifier: GPL-2.0-or-later
// What the two controllers of LoadBalancer Services share. A condition records the addresses that
// each has written; a status with any other address is another controller's.
#pragma once

#include "api/network/address_pool.h"
#include "controllers/controller.h"
#include "controllers/owners.h"

namespace coracle::controllers {

using api::kNodesCondition;
using api::may_be_load_balancer;

bool has_foreign_status(const Now& now, json::Node service);
// A Service keeps its pool addresses under a leader that has no pool.
bool uses_pool(const Now& now, json::Node service);

std::string ingress_addresses(json::Node service);  // " 192.0.2.1 2001:db8::1"
void set_ingress_addresses(json::Node service, std::string_view addresses);
bool remove_service_condition(json::Node service, std::string_view type);  // false: it had none
// The Event goes with the plan's next call.
void warn_of_ignored_annotations(const Parsed& service, bool uses_pool, api::Plan& plan);

}  // namespace coracle::controllers
