// SPDX-License-Identifier: GPL-2.0-or-later
// What controllers ask of a Node.
#pragma once

#include <string_view>

#include "controllers/controller.h"

namespace coracle::controllers {

inline constexpr std::string_view kOutOfService = "node.kubernetes.io/out-of-service";

bool is_node_ready(const Now& now, std::string_view node);
bool is_shutting_down(const api::State& state, std::string_view node);
bool has_out_of_service_taint(json::Node node);
// By its labels and taints, and by whether it has such resources at all, as a Pod's adapter may
// exist only once. Other Pods do not count.
bool could_run_on(json::Node pod_spec, json::Node node);

}  // namespace coracle::controllers
