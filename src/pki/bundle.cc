// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/bundle.h"

#include <algorithm>

namespace coracle::pki {

std::vector<std::string_view> split_bundle(std::string_view text) {
  constexpr std::string_view kEnd = "-----END ";
  std::vector<std::string_view> blocks;
  for (size_t at = text.find(kEnd); at != text.npos; at = text.find(kEnd, at + 1)) {
    // `openssl ecparam -genkey` writes the curve in a block before the key.
    if (text.substr(at + kEnd.size()).starts_with("EC PARAMETERS")) continue;
    const size_t length = std::min(text.find('\n', at), text.size() - 1) + 1;
    blocks.push_back(text.substr(0, length));
    text.remove_prefix(length);
    at = 0;
  }
  return blocks;
}

}  // namespace coracle::pki
