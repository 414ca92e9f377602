// SPDX-License-Identifier: GPL-2.0-or-later
// The API server's /metrics: requests, the store and Raft under etcd's names, and what the
// scheduler and the controllers have counted in this process.
#pragma once

#include <string>

#include "apiserver/exchange.h"

namespace coracle::apiserver {

std::string server_metrics(Parts& parts);

}  // namespace coracle::apiserver
