// SPDX-License-Identifier: GPL-2.0-or-later
// The schema of a CustomResourceDefinition is stored as free JSON, but is a message in protobuf
// (JSONSchemaProps). Keywords that take several JSON types are wrapped in messages of their own.
#pragma once

#include "api/schema/schema.h"
#include "json/tree.h"

namespace coracle::api {

// The message that a free field has on the wire; null if it travels as JSON text.
const Message* wire_message(const Field& field);
// From the tree of that message to the JSON form, in place.
void unwrap_schema(json::Node schema);
// Whether it is such a wrapper. Its fields are named "schema", "list" and "allows".
bool is_schema_union(const Message& message);

}  // namespace coracle::api
