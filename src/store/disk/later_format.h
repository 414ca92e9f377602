// SPDX-License-Identifier: GPL-2.0-or-later
// Files that a later release has written are refused by name. They are not damaged, so they must
// never be repaired or replaced.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace coracle::store {

// Not every format number has a checksum; a very large one is damage.
constexpr bool is_later_format(uint64_t found, uint64_t known) {
  return found > known && found < 1000;
}

inline Error later_format(std::string_view what, uint64_t found, uint64_t known) {
  return fail(
      Code::kUnsupportedMediaType,
      join({what, " has format ", std::to_string(found),
            " of a newer release, and this one reads formats up to ", std::to_string(known),
            "; install the newer release again, or see \"Going back\" in docs/upgrades.md"}));
}

Result<> check_segment_format(std::string_view header);  // in record.cc

}  // namespace coracle::store
