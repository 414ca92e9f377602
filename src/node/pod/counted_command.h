// SPDX-License-Identifier: GPL-2.0-or-later
// A command in a container has a process of the runtime beside it, which counts as the daemon's
// child.
#pragma once

#include <memory>

#include "base/result.h"
#include "budget/pool.h"
#include "budget/shares.h"
#include "port/sandbox.h"

namespace coracle::node {

// The result holds `turn` until it ends or its client leaves.
Result<std::unique_ptr<port::Command>> counted(Result<std::unique_ptr<port::Command>> command,
                                               budget::Shares& shares,
                                               std::unique_ptr<budget::Reservation> turn = nullptr);

}  // namespace coracle::node
