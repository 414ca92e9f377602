// SPDX-License-Identifier: GPL-2.0-or-later
// Reads what Coracle has written itself.
#pragma once

#include <string_view>

#include "json/tree.h"

namespace coracle::json {

// As Tree::parse(), without the search for duplicate keys, which sorts each large object. The
// number of keys has no limit, because release 0.1.0 let patches exceed it.
Result<Node> parse_stored(Tree& tree, std::string_view text);

}  // namespace coracle::json
