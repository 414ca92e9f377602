// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/search.h"

namespace coracle {

[[gnu::flatten]] const char* find(std::string_view text, std::string_view part) {
  constexpr size_t kShortTextMax = 128;  // memmem first fills a table of 256 bytes
  if (part.empty()) return text.data();
  if (text.size() > kShortTextMax)
    return static_cast<const char*>(memmem(text.data(), text.size(), part.data(), part.size()));
  const size_t at = text.find(part);
  return at == std::string_view::npos ? nullptr : text.data() + at;
}

}  // namespace coracle
