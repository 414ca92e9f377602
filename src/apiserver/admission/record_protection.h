// SPDX-License-Identifier: GPL-2.0-or-later
// Admission: credential records (api/credential_records.h) cannot be changed through the API.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// For writes, once the object has its name, and for deletions.
Result<> protect_records(Parts& parts, Request& request);

}  // namespace coracle::apiserver
