// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

namespace coracle::node {

// Why the node is not Ready; an empty message: it is.
struct NodeProblem {
  std::string reason;
  std::string message;
};

}  // namespace coracle::node
