// SPDX-License-Identifier: GPL-2.0-or-later
// Strict reading of configuration files, in which a misspelled field must not be ignored.
#pragma once

#include "base/result.h"
#include "json/tree.h"

namespace coracle::json {

// JSON or YAML. A key that appears twice is an error.
Result<Node> parse_strict(Tree& tree, std::string_view text);

// `fields` lists the members that `object` may have, as in "url:s audiences:S". The types are s for
// a string, u for an unsigned integer of 32 bits, o for an object and x for anything. A capital
// stands for a list of them. Null is the same as absent.
Result<> check_fields(Node object, std::string_view fields);

}  // namespace coracle::json
