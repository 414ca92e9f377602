// SPDX-License-Identifier: GPL-2.0-or-later
// The Pods that are connected to this node's bridge.
#pragma once

#include <string>
#include <vector>

#include "api/object.h"
#include "base/ip.h"

namespace coracle::proxy {

// From the node agent, which knows a Pod's addresses before the API does.
struct LocalPod {
  std::string ns;
  api::ObjectRef object;  // may be null
  std::string link;
  std::vector<Ip> addresses;
};

class LocalPods {
 public:
  virtual std::vector<LocalPod> local_pods() const = 0;

 protected:
  ~LocalPods() = default;
};

}  // namespace coracle::proxy
