// SPDX-License-Identifier: GPL-2.0-or-later
// Bodies and expected objects, written as the members of a YAML flow mapping.
#pragma once

#include <gtest/gtest.h>

#include "tests/unit/apiserver/memory_store.h"

namespace coracle::apiserver {

inline std::string members_json(std::string_view members) {
  json::Tree tree;
  return json::write(store::parse_members(tree, members));
}

inline testing::AssertionResult has_exactly(json::Node object, std::string_view members) {
  json::Tree tree;
  if (json::equal(object, store::parse_members(tree, members))) return testing::AssertionSuccess();
  return testing::AssertionFailure() << json::write(object) << " is not {" << members << "}";
}

}  // namespace coracle::apiserver
