// SPDX-License-Identifier: GPL-2.0-or-later
// Where Go tells an empty value from an absent one. Most strings are `omitempty`, so "" is never
// stored; a pointer keeps it. A struct that is held by value is there even if it is empty.
#pragma once

#include "api/schema/schema.h"
#include "json/tree.h"

namespace coracle::api {

bool keeps_empty_string(const Message& message, const Field& field);
bool refuses_empty_string(const Message& message, const Field& field);
bool is_struct_by_value(const Message& message, const Field& field);

// Where "" or {} and absence mean the same, gives `object` the form that `old` has, and takes ""
// out of what is new. A client that spells them otherwise then changes nothing, so no workload
// rolls.
void settle_zero_values(const Message& message, json::Node object, json::Node old);

}  // namespace coracle::api
