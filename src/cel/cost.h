// SPDX-License-Identifier: GPL-2.0-or-later
// Upstream's estimate of what a term costs beside its arguments, in the worst case that the schema
// allows: checker/cost.go of cel-go, and pkg/cel/library/cost.go of Kubernetes' apiserver.
#pragma once

#include "cel/checker.h"

namespace coracle::cel {

struct Estimate {
  double cost = 1;
  double size = 0;  // of the resulting string, bytes, list or map; 0 if it is not known
};

// For an operator, a selection, a literal or a call. `given` has the types of its arguments.
Estimate estimate(const Term& term, const Declared* const* given);

// What the code that a macro expands to costs, without the range and the body.
struct MacroCost {
  double once = 0;
  double each = 0;  // for each element
};
MacroCost macro_cost(Op op);

}  // namespace coracle::cel
