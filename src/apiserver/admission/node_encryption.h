// SPDX-License-Identifier: GPL-2.0-or-later
// Admission: who may write the annotations of api/network/pod_encryption.h.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// A new Node gets its role at once, so that it never starts with clear text.
Result<> admit_node_encryption(Parts& parts, Request& request);

}  // namespace coracle::apiserver
