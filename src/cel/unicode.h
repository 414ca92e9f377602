// SPDX-License-Identifier: GPL-2.0-or-later
// What regular expressions need to know of Unicode.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace coracle::cel {

// Sets of general categories, a bit for each.
uint32_t category_bit(uint32_t character);
// "L", "Lu", "Uppercase_Letter", "Any"; 0 if it is unknown. As in Go, names are compared without
// regard to case, spaces, underscores and hyphens.
uint32_t named_categories(std::string_view name);
std::optional<uint32_t> named_script(std::string_view name);  // "Greek"
bool is_in_script(uint32_t character, uint32_t script);
std::string loose_name(std::string_view name);  // in the form in which names are compared
// Go's unicode.SimpleFold: leads round all characters that are equal but for their case.
uint32_t next_fold(uint32_t character);

}  // namespace coracle::cel
