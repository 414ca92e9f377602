// SPDX-License-Identifier: GPL-2.0-or-later
// Changes of running Pods that only their subresources make. Each gets the whole Pod as it would
// be, and as it is stored.
#pragma once

#include "base/result.h"
#include "json/tree.h"

namespace coracle::api {

// Containers are added, never changed or removed (ValidatePodEphemeralContainersUpdate).
Result<> validate_ephemeral_containers(json::Node pod, json::Node old);
// Of resources, cpu and memory (ValidatePodResize).
Result<> validate_resize(json::Node pod, json::Node old);

}  // namespace coracle::api
