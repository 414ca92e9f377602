// SPDX-License-Identifier: GPL-2.0-or-later
// Whether a node has room for the resize of a Pod (upstream pkg/kubelet/allocation). Deferred
// resizes get free room in the order of priority, then Guaranteed Pods first, then the oldest.
#pragma once

#include "api/client.h"
#include "json/tree.h"
#include "node/api/downward.h"
#include "node/api/record.h"

namespace coracle::node {

// `before` is the Pod with the resources that it has now. The type is empty if there is room.
ResizeState room_for_resize(const api::State& state,
                            json::Node pod,
                            json::Node before,
                            const Place& place);

}  // namespace coracle::node
