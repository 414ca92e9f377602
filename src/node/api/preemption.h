// SPDX-License-Identifier: GPL-2.0-or-later
// Which Pods make room for a critical one (upstream pkg/kubelet/preemption): no Guaranteed Pod if
// the others suffice, then no Burstable one, and within a class as few and as small as possible.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/object.h"
#include "json/tree.h"

namespace coracle::node {

struct Shortfall {
  std::string_view resource;  // or "pods"
  int64_t amount = 0;
};

// Their UIDs; none if no set of Pods frees enough.
std::vector<std::string> preemption_victims(json::Node critical,
                                            const std::vector<api::ObjectRef>& others,
                                            const std::vector<Shortfall>& shortfalls);

}  // namespace coracle::node
