// SPDX-License-Identifier: GPL-2.0-or-later
// What the controller and the proxy both know about Services of type LoadBalancer.
#pragma once

#include <string_view>

#include "json/tree.h"

namespace coracle::api {

// The older form of spec.loadBalancerSourceRanges, separated by commas.
inline constexpr std::string_view kSourceRangesAnnotation =
    "service.beta.kubernetes.io/load-balancer-source-ranges";

// A label of Nodes.
inline constexpr std::string_view kExcludedFromBalancers =
    "node.kubernetes.io/exclude-from-external-load-balancers";

// The loadBalancerClass names no other implementation.
inline bool is_own_balancer_class(std::string_view name) {
  return name.empty() || name == "coracle.io/nodes";
}

inline bool is_balanced_by_nodes(json::Node service) {
  return service["spec"]["type"].string() == "LoadBalancer" &&
         is_own_balancer_class(service["spec"]["loadBalancerClass"].string());
}

// The class coracle.io/nodes asks for the nodes' addresses even where there is a pool.
inline bool may_use_pool(json::Node service) {
  return is_balanced_by_nodes(service) && service["spec"]["loadBalancerClass"].string().empty();
}

inline bool needs_node_ports(json::Node spec) {
  const std::string_view type = spec["type"].string();
  return type == "NodePort" ||
         (type == "LoadBalancer" && spec["allocateLoadBalancerNodePorts"].boolean(true));
}

// It has a healthCheckNodePort.
inline bool has_health_check(json::Node spec) {
  return spec["type"].string() == "LoadBalancer" &&
         spec["externalTrafficPolicy"].string() == "Local";
}

}  // namespace coracle::api
