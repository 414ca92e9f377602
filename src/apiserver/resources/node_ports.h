// SPDX-License-Identifier: GPL-2.0-or-later
// Which node ports Services have. A port belongs to one Service, which may use it for several
// protocols.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "apiserver/resources/allocations.h"
#include "base/result.h"
#include "json/tree.h"
#include "port/random.h"

namespace coracle::apiserver {

inline constexpr int64_t kNodePortFirst = 30'000;
inline constexpr int64_t kNodePortLast = 32'767;

class NodePorts {
 public:
  explicit NodePorts(port::Random& random) : random_(random) {}

  // Gives a node port to each port of a Service that needs one. Returns those that `old`, which may
  // be a null Node, does not have.
  Result<std::vector<int64_t>> fill(json::Node service, json::Node old, const std::string& owner);
  Result<> reassign(json::Node service, const std::string& owner, int64_t port);
  // What is stored of `owner` has changed. Either may be a null Node.
  void update(const std::string& owner, json::Node before, json::Node after);
  const Allocations<uint64_t>& allocations() const { return allocations_; }

 private:
  struct Filling {
    json::Node service;
    const std::string& owner;
    std::set<int64_t> before;  // the node ports of the stored Service
    std::set<int64_t> used;    // those that `service` has so far
  };

  Result<int64_t> fill_health_port(Filling& filling);
  Result<> check_given(const Filling& filling, const std::string& path, int64_t wanted) const;
  Result<int64_t> find_free(Filling& filling, const std::string& path);

  port::Random& random_;
  Allocations<uint64_t> allocations_;
};

}  // namespace coracle::apiserver
