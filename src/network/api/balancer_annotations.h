// SPDX-License-Identifier: GPL-2.0-or-later
// The annotations of MetalLB and kube-vip on a LoadBalancer Service: fixed and shared addresses.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ip.h"
#include "base/result.h"
#include "json/tree.h"

namespace coracle::api {

// From spec.loadBalancerIP and the annotations: at most one of each of the Service's families.
Result<std::vector<Ip>> requested_addresses(json::Node service);

// A warning that names the annotations that have no effect, or nothing.
std::string ignored_balancer_annotations(json::Node service, bool uses_pool);

// What decides whether a Service can have the same address as another one.
class AddressSharing {
 public:
  AddressSharing() = default;  // shares with nobody
  explicit AddressSharing(json::Node service);

  bool is_wanted() const { return !key_.empty(); }
  std::string_view obstacle(const AddressSharing& other) const;  // empty: they can share

 private:
  std::string key_;
  std::string pods_;             // the namespace and the selector; empty without a selector
  std::vector<uint64_t> ports_;  // with their protocols, sorted
  bool is_local_ = false;
};

}  // namespace coracle::api
