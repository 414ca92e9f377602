// SPDX-License-Identifier: GPL-2.0-or-later
// What regular expressions need to know of Unicode.
#pragma once

#include <cstdint>
#include <string_view>

namespace coracle::cel {

// Sets of general categories, a bit for each.
uint32_t category_bit(uint32_t character);
uint32_t named_categories(std::string_view name);  // "L", "Lu", "Any"; 0 if it is unknown
// Go's unicode.SimpleFold: leads round all characters that are equal but for their case.
uint32_t next_fold(uint32_t character);

}  // namespace coracle::cel
