// SPDX-License-Identifier: GPL-2.0-or-later
// The ResourceSlices of each node, and the devices that ResourceClaims have.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "json/tree.h"

namespace coracle::scheduler {

class DeviceInventory {
 public:
  void see(const api::Change& change);  // of a slice or a claim
  // An allocation that is being written counts at once.
  void assume(const api::Key& claim, json::Node allocation);
  void forget_assumed(const api::Key& claim);
  bool is_assumed(const api::Key& claim) const { return assumed_.contains(claim); }

  bool has_slices() const { return !slices_.empty(); }
  std::vector<api::ObjectRef> slices_of(std::string_view node) const;  // of Coracle's driver
  bool has_other_driver(std::string_view node) const;
  bool is_allocated(std::string_view node, std::string_view device) const;

 private:
  using Allocations = std::map<api::Key, std::vector<std::string>>;  // "pool/device"
  void replace(Allocations& in, const api::Key& claim, json::Node allocation);

  std::map<std::string, std::map<std::string, api::ObjectRef>, std::less<>> slices_;  // by node
  Allocations stored_;
  Allocations assumed_;
  std::multiset<std::string, std::less<>> allocated_;
};

}  // namespace coracle::scheduler
