// SPDX-License-Identifier: GPL-2.0-or-later
// Refuses a container that the runtime would run with less isolation than its Pod asks for.
#pragma once

#include "base/result.h"
#include "json/tree.h"
#include "node/host/users.h"
#include "port/runtime.h"

namespace coracle::node {

// The error is the message of CreateContainerConfigError.
Result<> check_isolation(const port::RuntimeFeatures& features,
                         json::Node pod,
                         json::Node container,
                         const ProcessUser& user);

}  // namespace coracle::node
