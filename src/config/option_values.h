// SPDX-License-Identifier: GPL-2.0-or-later
// The values of a Config's options as text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/config.h"

namespace coracle {

bool is_given(const Config& config, std::string_view option);  // by any source

// One value, or those of a list.
std::vector<std::string> option_values(const Config& config, const Option& option);

inline constexpr std::string_view kHiddenValue = "REDACTED";

// The values with commas between them, or a placeholder if they may be a credential.
std::string public_value(const Config& config, const Option& option);

}  // namespace coracle
