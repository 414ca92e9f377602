// SPDX-License-Identifier: GPL-2.0-or-later
// Which node ports Services have. A port belongs to one Service, which may use it for several
// protocols.
#pragma once

#include <cstdint>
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
  // What is stored of `owner` has changed. Either may be a null Node.
  void update(const std::string& owner, json::Node before, json::Node after);
  const Allocations<uint64_t>& allocations() const { return allocations_; }

 private:
  Result<> fill_port(json::Node service, json::Node old, size_t index, const std::string& owner);
  Result<int64_t> fill_health_port(json::Node service, json::Node old, const std::string& owner);
  Result<> check_given(json::Node service,
                       json::Node old,
                       const std::string& path,
                       int64_t wanted,
                       const std::string& owner) const;
  Result<int64_t> find_free(json::Node service, const std::string& path, const std::string& owner);

  port::Random& random_;
  Allocations<uint64_t> allocations_;
};

}  // namespace coracle::apiserver
