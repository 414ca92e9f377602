// SPDX-License-Identifier: GPL-2.0-or-later
// Shares out a node's rule elements (see RuleBudget) among the Services. Two limits apply.
//
// A Service may use elements in proportion to its size and that of its slices, and half of what
// the others have left of a fixed pool. That bounds the work for one Service.
//
// All Services together must fit the node's memory. Each is guaranteed a few elements for its size,
// which the API limits. The rest comes from `node_max`, of which a namespace gets half of what the
// others have left. The last quarter is reserved for ordinary Services that fit whole.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "network/node/proxy/slice_index.h"

namespace coracle::proxy {

// What an element takes at most in the daemon and the kernel, while the rules are replaced.
inline constexpr uint64_t kBytesPerRuleElement = 320;

class RuleShares {
 public:
  explicit RuleShares(uint64_t node_max) : node_max_(node_max) {}

  struct Limits {
    uint64_t whole;    // if all of the Service fits
    uint64_t partial;  // otherwise; never more than `whole`
  };
  // `bytes` is the size of the Service and its slices. Call release() before planning it again.
  Limits limits(const ServiceName& service, uint64_t bytes) const;
  void charge(const ServiceName& service, uint64_t bytes, uint64_t used);
  void release(const ServiceName& service);
  uint64_t charged() const { return total_.of_node; }  // beyond all guarantees

 private:
  struct Charge {
    uint64_t of_pool = 0;
    uint64_t of_node = 0;
  };

  const uint64_t node_max_;
  std::map<ServiceName, Charge> services_;  // only those beyond their guarantee
  std::map<std::string, uint64_t> namespaces_;
  Charge total_;
};

}  // namespace coracle::proxy
