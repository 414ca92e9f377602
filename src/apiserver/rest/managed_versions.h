// SPDX-License-Identifier: GPL-2.0-or-later
// Who owns what of a custom resource is noted in the version that its owner spoke. Where a webhook
// stands between the versions, only it knows what a field is called in another: it is asked for the
// object without the owner's fields, and what is missing then is the owner's.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// Before a write is decoded: fills Request::translated.
Result<Next> translate_owners(Parts& parts, Exchange& exchange);

}  // namespace coracle::apiserver
