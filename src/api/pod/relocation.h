// SPDX-License-Identifier: GPL-2.0-or-later
// How a controller asks the scheduler whether a Pod's successor would find a node.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "api/object.h"

namespace coracle::api {

class Relocation {
 public:
  enum class Answer : uint8_t {
    kFits,  // Its share of that node is set aside for a while, against further questions.
    kFitsAfterOthers,  // Other Pods are in the way, which may end or be preempted.
    kFitsNowhere,
    kUnknown,  // The scheduler has not read the cluster yet.
  };
  virtual Answer find_other_node(const Object& pod, const std::vector<std::string>& nodes) = 0;

 protected:
  ~Relocation() = default;
};

}  // namespace coracle::api
