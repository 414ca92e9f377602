// SPDX-License-Identifier: GPL-2.0-or-later
// Some kinds are settings that other writes or plans read in full, such as the quotas of a
// namespace. Their number is limited, so that they cannot slow down all those others.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

Result<> limit_consulted_objects(Parts& parts, Request& request);  // of a create

}  // namespace coracle::apiserver
