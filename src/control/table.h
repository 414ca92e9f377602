// SPDX-License-Identifier: GPL-2.0-or-later
// Text tables in the output of commands.
#pragma once

#include <string>
#include <string_view>

namespace coracle::control {

// A cell of a table: at least one space follows the text.
std::string cell(std::string_view text, size_t width);

}  // namespace coracle::control
