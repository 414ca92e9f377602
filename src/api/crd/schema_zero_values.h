// SPDX-License-Identifier: GPL-2.0-or-later
// Schemas are free JSON here and a Go struct upstream, which cannot hold null or most empty values.
#pragma once

#include "json/tree.h"

namespace coracle::api {

// Removes those from the schemas of a definition. A schema that `old` has already stays as it is.
void remove_schema_zero_values(json::Node definition, json::Node old);

}  // namespace coracle::api
