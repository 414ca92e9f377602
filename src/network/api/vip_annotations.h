// SPDX-License-Identifier: GPL-2.0-or-later
// On a Node: the virtual addresses that it holds, separated by commas. They only inform the
// operator.
#pragma once

#include <string_view>

namespace coracle::api {

inline constexpr std::string_view kApiVipAnnotation = "coracle.io/api-vip";
inline constexpr std::string_view kPoolAddressesAnnotation = "coracle.io/pool-addresses";

}  // namespace coracle::api
