// SPDX-License-Identifier: GPL-2.0-or-later
// The size of a tree in the terms of the parser's limits.
#pragma once

#include <cstddef>

#include "json/tree.h"

namespace coracle::json {

struct Extent {
  size_t nodes = 0;
  size_t depth = 0;       // of nested objects and arrays
  size_t keys = 0;        // of the largest object
  size_t copy_bytes = 0;  // what a copy takes of an arena, at most
};

Extent extent_of(Node root);

}  // namespace coracle::json
