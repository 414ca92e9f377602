// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/storage_capacity.h"

#include <algorithm>

#include "api/pod/claims.h"
#include "api/quantity.h"
#include "api/selector.h"
#include "api/skim.h"
#include "storage/api/replica_capacity.h"

namespace coracle::scheduler {

ProvisioningNodes provisioning_nodes(const api::State& state,
                                     json::Node claim,
                                     std::string_view provisioner) {
  ProvisioningNodes nodes;
  const std::string_view wanted = claim["spec"]["resources"]["requests"]["storage"].string("0");
  if (provisioner == api::kReplicatedDriver) {
    nodes.refusal = "node(s) cannot have a replicated volume";
    const api::ReplicaCapacity capacity(state);
    api::for_each(state, api::kNode, {}, [&](const api::ObjectRef& node) {
      if (capacity.obstacle(*node, api::replicated_bytes(wanted)).empty())
        nodes.names.emplace(node->name());
    });
    return nodes;
  }
  const api::ObjectRef driver = state.get(api::kCSIDriver, {}, provisioner);
  if (!driver || api::skim_value(driver->text(), {"spec", "storageCapacity"}) != "true")
    return nodes;
  nodes.refusal = "node(s) did not have enough free storage";
  std::vector<api::LabelSelector> topologies;
  api::for_each(state, api::kCSIStorageCapacity, {}, [&](const api::ObjectRef& object) {
    if (api::skim(object->text(), {"storageClassName"}) != api::storage_class_of(claim)) return;
    json::Tree tree;
    const json::Node offer = object->parse(tree);
    if (api::compare_quantities(
            wanted, offer["maximumVolumeSize"].string(offer["capacity"].string("0"))) <= 0)
      topologies.push_back(api::LabelSelector::from_object(offer["nodeTopology"]));
  });
  api::for_each(state, api::kNode, {}, [&](const api::ObjectRef& node) {
    json::Tree tree;
    const Result<json::Node> labels =
        tree.parse(api::skim_value(node->text(), {"metadata", "labels"}));
    if (std::ranges::any_of(topologies, [&](const api::LabelSelector& each) {
          return each.matches(labels ? *labels : json::Node());
        }))
      nodes.names.emplace(node->name());
  });
  return nodes;
}

}  // namespace coracle::scheduler
