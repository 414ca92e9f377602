// SPDX-License-Identifier: GPL-2.0-or-later
// Members of JSON objects as Go's decoder finds them. Images, registries and Docker's files rely on
// that.
#pragma once

#include <string_view>

#include "http/syntax.h"
#include "json/tree.h"

namespace coracle::node {

// The name matches in any case, the last match counts, and null is the same as absent.
inline json::Node go_field(json::Node object, std::string_view name) {
  json::Node found;
  for (const json::Node member : object) {
    if (!member.is_null() && http::is_same_ignoring_case(member.key(), name)) found = member;
  }
  return found;
}

}  // namespace coracle::node
