// SPDX-License-Identifier: GPL-2.0-or-later
// autoscaling/v1 Scale: a view of any kind that declares where its replicas are.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

Result<Next> read_scale(Parts& parts, Exchange& exchange);
// Turns an applied Scale into what its object is to have: the owner is that of a subresource.
Result<> take_scale(const Request& request, json::Node applied);
Result<> decode_scale(Parts& parts, Request& request);
Reply show_scale(Parts& parts, const Request& request, api::ObjectRef object);

}  // namespace coracle::apiserver
