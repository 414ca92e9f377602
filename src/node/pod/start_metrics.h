// SPDX-License-Identifier: GPL-2.0-or-later
// The kubelet's metrics of containers that start and end, and of Pods that start.
#pragma once

#include <cstddef>
#include <span>

#include "node/api/record.h"
#include "node/api/spec.h"

namespace coracle::node {

// The process of the container at `index` has just started.
void count_container_start(const PodRecord& record,
                           std::span<const ContainerSpec> specs,
                           size_t index,
                           Mono now);
void count_container_end(const ContainerSpec& spec, const Termination& end);

}  // namespace coracle::node
