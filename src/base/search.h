// SPDX-License-Identifier: GPL-2.0-or-later
// Words in stored JSON. string_view::find stops at every quote of the text; this search is many
// times as fast there, and every change is asked for dozens of words.
#pragma once

#include <cstring>
#include <string_view>

namespace coracle {

// Null: it is not there.
const char* find(std::string_view text, std::string_view part);

inline bool contains(std::string_view text, std::string_view part) {
  return find(text, part) != nullptr;
}

}  // namespace coracle
