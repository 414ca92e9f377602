// SPDX-License-Identifier: GPL-2.0-or-later
// pods/ephemeralcontainers and pods/resize: each takes its one part of the body, all else of the
// Pod stays as it is stored.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

void narrow_to_ephemeral_containers(Request& request);
void narrow_to_resize(Request& request);
Result<> validate_ephemeral_containers(const Request& request);
Result<> validate_resize(const Request& request);

}  // namespace coracle::apiserver
