// SPDX-License-Identifier: GPL-2.0-or-later
// The part of a Pod or Namespace that NetworkPolicies depend on. A node may watch all of them in
// this form, which has no environment, arguments, volumes or annotations.
#pragma once

#include <string>
#include <string_view>

#include "api/kind.h"

namespace coracle::api {

inline constexpr std::string_view kNetworkViewType =
    "application/json;as=NetworkView;g=coracle.io;v=v1";

// From and to the normal form. Of a Pod: labels, node, named ports, and the addresses that it has
// now. Of any other kind: its labels.
std::string network_view(const Kind& kind, std::string_view text);
// False for the view of a Pod without an address, which no policy can concern.
bool is_policy_peer(const Kind& kind, std::string_view view);

}  // namespace coracle::api
