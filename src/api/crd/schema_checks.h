// SPDX-License-Identifier: GPL-2.0-or-later
// Checks of a CustomResourceDefinition that apply only to a new or changed schema, so that a
// definition that an earlier release stored stays writable.
#pragma once

#include <string_view>

#include "api/schema/errors.h"
#include "json/tree.h"

namespace coracle::api {

// Defaults must fit their schema, the x-kubernetes-* keywords their type, and allOf, anyOf, oneOf
// and not may only restrict values. Rules must not cost too much.
void check_changed_schemas(json::Node definition, json::Node old, Errors& errors);

// Upstream's limits on the estimated cost of each rule, and of all rules of a schema.
void check_rule_costs(json::Node schema, std::string_view path, Errors& errors);

// For one value and its part of a schema.
bool has_unknown_fields(json::Node schema, json::Node value);
void validate_value(json::Node schema, json::Node value, std::string_view path, Errors& errors);

}  // namespace coracle::api
