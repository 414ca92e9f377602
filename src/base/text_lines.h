// SPDX-License-Identifier: GPL-2.0-or-later
// The lines of small ASCII files that people write or copy, as editors on any system save them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace coracle {

// Of a text in UTF-8 or UTF-16. Of UTF-16, characters beyond ASCII become '?'.
std::string without_byte_order_mark(std::string_view bytes);

// The lines of such a text, without surrounding white space, empty lines and lines that begin with
// '#'.
std::vector<std::string> text_lines(std::string_view bytes);

}  // namespace coracle
