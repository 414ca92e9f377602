// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// Acts as who the Impersonate headers name, if the user may.
Result<> impersonate(Parts& parts, Request& request);

}  // namespace coracle::apiserver
