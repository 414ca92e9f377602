// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string_view>

namespace coracle {

// `sink` gets the line of a failed assertion too, just before the process aborts.
void set_assertion_sink(void (*sink)(std::string_view line));

}  // namespace coracle
