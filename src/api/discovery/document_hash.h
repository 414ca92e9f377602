// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace coracle::api {

// FNV-1a twice, from two starting points: documents of one binary never change, so this only has to
// tell builds apart.
class DocumentHash {
 public:
  void add(std::string_view text) {
    for (uint64_t& hash : hashes_) {
      for (const char c : text)
        hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
    }
  }
  std::string text() const {
    std::string bytes;
    for (const uint64_t hash : hashes_)
      put_u64(bytes, hash);
    return hex(bytes);
  }

 private:
  uint64_t hashes_[2] = {0xcbf29ce484222325, 0x9ae16a3b2f90404f};
};

}  // namespace coracle::api
