// SPDX-License-Identifier: GPL-2.0-or-later
// For Controller::reduce: a workload whose Pods do not fit into a plan can still be scaled down.
#pragma once

#include "controllers/controller.h"

namespace coracle::controllers {

// It holds no Pods, and reads a bounded number. It writes no status.
api::Plan reduce_workload(const Now& now, const api::Key& key);

}  // namespace coracle::controllers
