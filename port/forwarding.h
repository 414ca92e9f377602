// SPDX-License-Identifier: GPL-2.0-or-later
// Forwarding for Pods that does not make the host a router between its own networks.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace coracle::port {

struct ForwardingPlan {
  std::vector<std::string> own_links;  // What enters or leaves by one of them is forwarded.
  bool has_ip6 = false;
  std::string state_file;  // in memory; it records what the host had set before
};

// The host's links whose other packets are dropped. Empty for a family that the host routes itself.
struct ClosedLinks {
  std::vector<std::string> ip4;
  std::vector<std::string> ip6;
};

class Forwarding {
 public:
  // Call it before Links::ensure_bridge(), and after each change of the host's network.
  virtual Result<ClosedLinks> apply(const ForwardingPlan& plan) = 0;
  virtual Result<> restore(const std::string& state_file) = 0;  // as the host had it

 protected:
  ~Forwarding() = default;
};

}  // namespace coracle::port
