// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text_lines.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle {

std::string without_byte_order_mark(std::string_view bytes) {
  if (bytes.starts_with("\xEF\xBB\xBF")) return std::string(bytes.substr(3));
  const bool is_big_endian = bytes.starts_with("\xFE\xFF");
  if (!is_big_endian && !bytes.starts_with("\xFF\xFE")) return std::string(bytes);
  std::string text;
  for (size_t at = 2; at + 1 < bytes.size(); at += 2) {
    const char high = bytes[is_big_endian ? at : at + 1];
    const char low = bytes[is_big_endian ? at + 1 : at];
    text += high == 0 && static_cast<uint8_t>(low) < 0x80 ? low : '?';
  }
  return text;
}

std::vector<std::string> text_lines(std::string_view bytes) {
  std::string text = without_byte_order_mark(bytes);
  std::ranges::replace(text, '\r', '\n');
  std::vector<std::string> lines;
  for (const std::string_view line : split(text, '\n')) {
    if (!trim(line).empty() && !trim(line).starts_with('#')) lines.emplace_back(trim(line));
  }
  return lines;
}

}  // namespace coracle
