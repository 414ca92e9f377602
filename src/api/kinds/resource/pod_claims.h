// SPDX-License-Identifier: GPL-2.0-or-later
// The validation of a PodSpec's references to ResourceClaims.
#pragma once

#include <string_view>

#include "api/schema/errors.h"
#include "json/tree.h"

namespace coracle::api {

// spec.resourceClaims, and resources.claims of its containers.
void check_pod_claims(json::Node spec, std::string_view path, Errors& errors);

}  // namespace coracle::api
