// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/device_inventory.h"

#include "api/device/kinds.h"
#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::scheduler {
namespace {

bool is_own_driver(const api::Object& slice) {
  return api::skim(slice.text(), {"spec", "driver"}) == api::kDeviceDriver;
}

}  // namespace

void DeviceInventory::see(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool is_gone = change.type == api::ChangeType::kDeleted;
  const std::string name(object.name());
  if (&object.kind() == &api::kResourceClaimKind) {
    json::Tree tree;
    return replace(stored_, {&object.kind(), std::string(object.ns()), name},
                   is_gone ? json::Node() : object.parse(tree)["status"]["allocation"]);
  }
  const auto node =
      slices_.try_emplace(std::string(api::skim(object.text(), {"spec", "nodeName"})));
  node.first->second[name] = change.after;
  if (is_gone) node.first->second.erase(name);
  if (node.first->second.empty()) slices_.erase(node.first);
}

void DeviceInventory::assume(const api::Key& claim, json::Node allocation) {
  replace(assumed_, claim, allocation);
}

void DeviceInventory::forget_assumed(const api::Key& claim) {
  replace(assumed_, claim, {});
}

void DeviceInventory::replace(Allocations& in, const api::Key& claim, json::Node allocation) {
  if (const auto before = in.extract(claim)) {
    for (const std::string& device : before.mapped())
      allocated_.erase(allocated_.find(device));
  }
  if (!allocation) return;
  std::vector<std::string>& devices = in[claim];
  for (const json::Node result : allocation["devices"]["results"]) {
    if (result["driver"].string() != api::kDeviceDriver) continue;
    devices.push_back(join({result["pool"].string(), "/", result["device"].string()}));
    allocated_.insert(devices.back());
  }
}

// A pool has the name of its node, so that no node can speak for the devices of another.
std::vector<api::ObjectRef> DeviceInventory::slices_of(std::string_view node) const {
  std::vector<api::ObjectRef> own;
  const auto found = slices_.find(node);
  if (found == slices_.end()) return own;
  for (const auto& [name, slice] : found->second) {
    if (is_own_driver(*slice) && api::skim(slice->text(), {"spec", "pool", "name"}) == node)
      own.push_back(slice);
  }
  return own;
}

bool DeviceInventory::has_other_driver(std::string_view node) const {
  const auto found = slices_.find(node);
  if (found == slices_.end()) return false;
  for (const auto& [name, slice] : found->second) {
    if (!is_own_driver(*slice)) return true;
  }
  return false;
}

bool DeviceInventory::is_allocated(std::string_view node, std::string_view device) const {
  return !allocated_.empty() && allocated_.contains(join({node, "/", device}));
}

}  // namespace coracle::scheduler
