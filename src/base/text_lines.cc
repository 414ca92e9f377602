// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text_lines.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle {

bool is_blank_file(std::string_view bytes) {
  using namespace std::string_view_literals;
  return bytes.find_first_not_of(" \t\r\n\0\xEF\xBB\xBF\xFE\xFF"sv) == std::string_view::npos;
}

std::vector<std::string> text_lines(std::string text) {
  std::ranges::replace(text, '\r', '\n');
  std::vector<std::string> lines;
  for (const std::string_view line : split(text, '\n')) {
    if (!trim(line).empty() && !trim(line).starts_with('#')) lines.emplace_back(trim(line));
  }
  return lines;
}

}  // namespace coracle
