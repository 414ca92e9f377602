// SPDX-License-Identifier: GPL-2.0-or-later
// Answers componentstatuses from what this server knows, also without a quorum.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

Result<Next> answer_component_statuses(Parts& parts, Exchange& exchange);

}  // namespace coracle::apiserver
