// SPDX-License-Identifier: GPL-2.0-or-later
// The reference pages that are generated from the command table and the option table.
#pragma once

#include <string>

namespace coracle::cli {

std::string man_page();            // coracle(1), in man(7) format
std::string configuration_page();  // docs/configuration.md

}  // namespace coracle::cli
