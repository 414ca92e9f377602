// SPDX-License-Identifier: GPL-2.0-or-later
// Words in stored JSON. string_view::find stops at every quote of the text; the C library's search
// is ten times as fast there, and every change is asked for dozens of words.
#pragma once

#include <cstring>
#include <string_view>

namespace coracle {

// Null: it is not there.
inline const char* find(std::string_view text, std::string_view part) {
  // An empty view may have no address, which memmem does not accept.
  if (part.empty()) return text.data();
  if (text.empty()) return nullptr;
  return static_cast<const char*>(memmem(text.data(), text.size(), part.data(), part.size()));
}

inline bool contains(std::string_view text, std::string_view part) {
  return find(text, part) != nullptr;
}

}  // namespace coracle
