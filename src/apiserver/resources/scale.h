// SPDX-License-Identifier: GPL-2.0-or-later
// autoscaling/v1 Scale: a view of any kind that declares where its replicas are.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

Result<Next> read_scale(Parts& parts, Exchange& exchange);
// Turns an applied Scale into what its object is to have: the owner is that of a subresource.
Result<> take_scale(const Request& request, json::Node applied);
Result<> decode_scale(Parts& parts, Request& request);
// Gives request.object the replicas of the Scale, if its preconditions hold.
Result<> set_scale(Request& request, json::Node scale);
json::Node scale_of(const Request& request, json::Node object, json::Tree& tree);
// Those entries of the object that own its replicas become the managedFields of the Scale.
void show_scale_managers(const Request& request,
                         std::vector<api::ManagedEntry> entries,
                         json::Node scale);
Reply show_scale(Parts& parts, const Request& request, api::ObjectRef object);

}  // namespace coracle::apiserver
