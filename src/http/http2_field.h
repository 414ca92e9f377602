// SPDX-License-Identifier: GPL-2.0-or-later
// Conversions to and from the byte ranges of nghttp2.
#pragma once

#include <cstdint>
#include <string_view>

#include <nghttp2/nghttp2.h>

namespace coracle::http {

// It borrows both. nghttp2 copies them; its struct only lacks the const.
inline nghttp2_nv http2_field(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<uint8_t*>(const_cast<char*>(text.empty() ? "" : text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

inline std::string_view http2_text(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

inline constexpr size_t kFieldOverheadBytes = 32;  // RFC 9113 6.5.2

}  // namespace coracle::http
