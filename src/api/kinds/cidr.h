// SPDX-License-Identifier: GPL-2.0-or-later
// Ranges of addresses in the fields of several kinds.
#pragma once

#include <optional>
#include <string_view>

#include "api/schema/errors.h"
#include "base/ip.h"
#include "json/tree.h"

namespace coracle::api {

// A range of either family; null if it is none at all.
std::optional<Cidr> check_cidr(json::Node value, std::string_view path, Errors& errors);

// False: two of them are of one family.
[[nodiscard]] bool check_cidrs(json::Node list, std::string_view path, Errors& errors);

// Whatever the kind: no range in the spec has bits behind its prefix, but for those that stand in
// the spec of `old` already. Their owners can go on to change the rest of the object.
void check_ranges(json::Node object, json::Node old, Errors& errors);

}  // namespace coracle::api
