// SPDX-License-Identifier: GPL-2.0-or-later
// What the ResourceClaims of one Pod demand of a node (upstream's plugin DynamicResources), read
// from the state once a try.
//
// A node's devices can also be had as an extended resource. The scheduler chooses those of claims
// and the node chooses the others, so they take turns: neither kind of Pod is placed until the
// node's ResourceSlice shows, by taints, all devices of the other kind.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/device/device_selector.h"
#include "scheduler/board.h"

namespace coracle::scheduler {

inline constexpr std::string_view kInsufficient = "Insufficient ";

// Why a Pod cannot have `count` of an extended resource, as the text before its name; empty: it
// can.
std::string_view lacks_devices(const Board& board,
                               const NodeOffer& node,
                               std::string_view resource,
                               int64_t count);

// One budget covers all claims of a Pod in one scheduling attempt: reading them, and evaluating
// their selectors. The unit is CEL's. Each node adds an allowance that cannot be saved up, so that
// ordinary selectors work in a cluster of any size.
inline constexpr int64_t kDeviceCostMax = 400'000;
inline constexpr int64_t kDeviceCostPerNode = 2'000;

class PodDevices {
 public:
  PodDevices(const Board& board, const Shape& pod);

  // Why no node will do; empty: some may. A selector that fails in allocate() sets it, too.
  const std::string& problem() const { return problem_; }

  using Allocations = std::map<std::string, std::string>;  // claim -> status.allocation as JSON
  // Why this node does not do. Otherwise empty, and `made` has the claims that were not allocated.
  std::string_view allocate(const NodeOffer& node, Allocations& made) const;

 private:
  struct Request {
    std::string claim;
    std::string name;
    size_t count = 0;  // 0: all that match
    std::vector<api::DeviceSelector> selectors;
  };
  struct Matching;

  Result<> charge(size_t cost);
  Result<> read_claim(const api::State& state, const api::Key& key);
  Result<> read_allocation(json::Node allocation);
  Result<> read_request(const api::State& state, const std::string& claim, json::Node request);
  std::string_view match(const NodeOffer& node, Allocations& made) const;
  bool selects(const Request& request, json::Node device) const;
  std::string_view check_resources(const NodeOffer& node, const Matching& matching) const;
  Allocations describe(const NodeOffer& node, const Matching& matching) const;

  const Board& board_;
  const Shape& pod_;
  std::vector<std::vector<NodeTerm>> bound_to_;  // of each allocated claim: one term must match
  std::vector<std::string> pending_;             // claims
  std::vector<Request> requests_;                // of those
  mutable std::string problem_;
  mutable int64_t cost_left_ = kDeviceCostMax;
};

}  // namespace coracle::scheduler
