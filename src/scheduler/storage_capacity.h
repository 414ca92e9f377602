// SPDX-License-Identifier: GPL-2.0-or-later
// Where a provisioner can make the volume of a claim, beyond what its class says.
#pragma once

#include <set>
#include <string>

#include "api/client.h"
#include "json/tree.h"

namespace coracle::scheduler {

struct ProvisioningNodes {
  std::set<std::string> names;
  const char* refusal = nullptr;  // for all other nodes; null: any node will do
};

// By the CSIStorageCapacity objects of a driver that publishes them, or by which nodes have DRBD.
ProvisioningNodes provisioning_nodes(const api::State& state,
                                     json::Node claim,
                                     std::string_view provisioner);

}  // namespace coracle::scheduler
