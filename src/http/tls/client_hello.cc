// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/client_hello.h"

#include <algorithm>

namespace coracle::http {

// RFC 8446 4.1.2 and 5.1.
bool offers_cipher_suite(std::string_view input, uint16_t suite) {
  constexpr size_t kRecordHeader = 5;
  constexpr size_t kSessionIdAt = kRecordHeader + 4 + 2 + 32;
  constexpr size_t kHandshakeRecord = 22;
  constexpr size_t kClientHello = 1;
  const auto byte = [&](size_t at) -> size_t {
    return at < input.size() ? static_cast<uint8_t>(input[at]) : 0;
  };
  const auto number = [&](size_t at) { return byte(at) << 8 | byte(at + 1); };
  if (byte(0) != kHandshakeRecord || byte(kRecordHeader) != kClientHello) return false;
  const size_t list = kSessionIdAt + 1 + byte(kSessionIdAt) + 2;
  const size_t end = std::min({input.size(), kRecordHeader + number(3), list + number(list - 2)});
  for (size_t at = list; at + 2 <= end; at += 2) {
    if (number(at) == suite) return true;
  }
  return false;
}

}  // namespace coracle::http
