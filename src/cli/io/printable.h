// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <string_view>

namespace coracle::cli {

// Text that a node or a user wrote, as one line for a terminal: each control character, those of
// C1 too, becomes a space.
inline std::string printable(std::string_view text) {
  std::string line;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    const bool is_c1 =
        c == 0xC2 && i + 1 < text.size() && static_cast<unsigned char>(text[i + 1]) < 0xA0;
    line += c < ' ' || c == 0x7F || is_c1 ? ' ' : text[i];
    if (is_c1) ++i;
  }
  return line;
}

}  // namespace coracle::cli
