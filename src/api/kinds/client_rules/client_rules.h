// SPDX-License-Identifier: GPL-2.0-or-later
// Upstream's checks that earlier releases lacked. They apply only to what API clients write:
// controllers copy stored templates, nodes may run an earlier release, and manifests and static
// Pods that worked must keep working. An update is refused only for the errors that it adds.
#pragma once

#include "api/kind.h"
#include "base/result.h"
#include "json/tree.h"

namespace coracle::api {

// After the kind's own validation. `old` is a null Node for a new object.
Result<> check_client_rules(const Kind& kind, json::Node object, json::Node old);

// Before defaults, which replace "": refuses it in optional enumerations and int-or-strings. What
// is stored does not show whether it was sent so, and the same manifest must apply again. An update
// may therefore have "" in every type that `old` has.
Result<> check_empty_choices(const Kind& kind, json::Node object, json::Node old);

}  // namespace coracle::api
