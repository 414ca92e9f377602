// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string_view>

namespace coracle::api {

// Annotation of a Pod whose RuntimeClass names a runtime that nodes do not have: its node says so.
inline constexpr std::string_view kRuntimeHandler = "coracle.io/runtime-handler";

}  // namespace coracle::api
