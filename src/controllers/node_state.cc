// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/node_state.h"

#include "api/conditions.h"
#include "api/pod/failover.h"
#include "api/pod/node_terms.h"
#include "api/pod/pod_amounts.h"
#include "api/quantity.h"
#include "controllers/census.h"

namespace coracle::controllers {

bool is_node_ready(const Now& now, std::string_view node) {
  const auto found = now.census.nodes().find(node);
  return found != now.census.nodes().end() && found->second.exists && found->second.ready;
}

bool is_shutting_down(const api::State& state, std::string_view node) {
  const api::ObjectRef object = state.get(api::kNode, {}, node);
  return object && api::find_condition(parse(object).node["status"], "Ready")["message"].string() ==
                       api::kShuttingDown;
}

bool has_out_of_service_taint(json::Node node) {
  for (const json::Node taint : node["spec"]["taints"]) {
    if (taint["key"].string() == kOutOfService) return true;
  }
  return false;
}

bool could_run_on(json::Node pod_spec, json::Node node) {
  for (const json::Node container : pod_spec["containers"]) {
    for (const json::Node request : container["resources"]["requests"]) {
      if (api::pod_amount(pod_spec, "requests", request.key(), api::quantity_millis) >
          api::quantity_millis(node["status"]["allocatable"][request.key()].string()).value_or(0))
        return false;
    }
  }
  return api::node_suits(pod_spec, node) &&
         api::tolerates_node(pod_spec, node, "NoSchedule|NoExecute");
}

}  // namespace coracle::controllers
