// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "cli/io/printable.h"

namespace coracle::cli {

// Takes what a device has printed so far from `pending`, without the control characters that could
// operate a terminal. Lines, tabs and, with `keeps_progress`, a progress bar stay as they are.
inline std::string take_terminal_text(std::string& pending, bool keeps_progress = false) {
  constexpr std::string_view kEraseLine = "\x1b[K";
  std::string_view rest = pending;
  const bool ends_within_character = rest.ends_with('\xC2');  // which may be a control character
  if (ends_within_character) rest.remove_suffix(1);
  std::string text;
  while (!rest.empty()) {
    const size_t end = rest.find_first_of(keeps_progress ? "\n\t\r\x1b" : "\n\t");
    text += printable(rest.substr(0, end));
    if (end == std::string_view::npos) break;
    text += rest[end] != '\x1b' || rest.substr(end).starts_with(kEraseLine) ? rest[end] : ' ';
    rest.remove_prefix(end + 1);
  }
  pending = ends_within_character ? "\xC2" : "";
  return text;
}

}  // namespace coracle::cli
