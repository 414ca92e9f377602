// SPDX-License-Identifier: GPL-2.0-or-later
// Ports of the node that Pods ask for (hostPort): the scheduler keeps them apart, the node refuses
// who comes too late, the proxy leads them to the Pod.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "api/object.h"
#include "json/tree.h"

namespace coracle::api {

struct HostPort {
  std::string address;  // "0.0.0.0" for any
  std::string protocol;
  int64_t port = 0;
  int64_t inside = 0;  // containerPort
};

// Those of the containers that stay: sidecars, too.
std::vector<HostPort> host_ports(json::Node pod_spec);
std::vector<HostPort> host_ports(const Object& pod);
// Most Pods have none, which their text tells at once.
bool may_have_host_ports(const Object& pod);

bool conflict(const std::vector<HostPort>& wanted, const std::vector<HostPort>& taken);

}  // namespace coracle::api
