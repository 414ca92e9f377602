// SPDX-License-Identifier: GPL-2.0-or-later
// Builds large objects in linear time.
#pragma once

#include <string_view>

#include "json/tree.h"

namespace coracle::json {

// As Node::object(), without the search: the caller knows that `object` has no such member.
Node append_object_member(Node object, std::string_view name);

}  // namespace coracle::json
