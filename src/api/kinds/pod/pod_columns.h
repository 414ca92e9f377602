// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>

#include "json/tree.h"

namespace coracle::api {

// The columns READY and RESTARTS of `kubectl get pods`.
struct ContainerCounts {
  int64_t ready = 0;
  int64_t total = 0;
  int64_t restarts = 0;
};
ContainerCounts count_containers(json::Node pod);

}  // namespace coracle::api
