// SPDX-License-Identifier: GPL-2.0-or-later
// An agent keeps only the name of a Secret or ConfigMap for which it has no memory.
#pragma once

#include <string_view>

namespace coracle::api {

// The top-level field of such a placeholder, with the reason. The API server stores no such field.
inline constexpr std::string_view kOmittedField = "omitted";

}  // namespace coracle::api
