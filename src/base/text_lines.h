// SPDX-License-Identifier: GPL-2.0-or-later
// The lines of small ASCII files that people write or copy, as editors on any system save them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace coracle {

// A card that is pulled too early can have zeros in place of the text, or only a byte order mark.
bool is_blank_file(std::string_view bytes);

// The lines without surrounding white space, empty lines and lines that begin with '#'.
std::vector<std::string> text_lines(std::string text);

}  // namespace coracle
