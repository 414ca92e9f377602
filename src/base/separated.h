// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace coracle {

// "a, b, c". `text_of` gives the text of an item that is no string.
template <class Items, class TextOf = std::identity>
std::string separated(const Items& items, std::string_view separator, TextOf text_of = {}) {
  std::string text;
  for (std::string_view before; const auto& each : items)
    text.append(std::exchange(before, separator)).append(std::invoke(text_of, each));
  return text;
}

}  // namespace coracle
