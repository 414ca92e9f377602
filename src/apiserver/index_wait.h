// SPDX-License-Identifier: GPL-2.0-or-later
// A server indexes its store in slices after it has started. A request that used the index before
// would finish it in one turn, which can be long enough to cause an election. It waits instead.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

Result<Next> await_index(Parts& parts, Exchange& exchange);  // a stage, once the user is known

}  // namespace coracle::apiserver
