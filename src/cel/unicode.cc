// SPDX-License-Identifier: GPL-2.0-or-later
#include "cel/unicode.h"

#include <algorithm>

#include "cel/unicode_tables.h"

namespace coracle::cel {

uint32_t category_bit(uint32_t character) {
  const uint32_t* behind =
      std::upper_bound(std::begin(kCategoryRuns), std::end(kCategoryRuns), character << 5 | 31);
  return uint32_t{1} << (behind[-1] & 31);
}

uint32_t named_categories(std::string_view name) {
  uint32_t set = 0;
  for (size_t at = 0; at < kCategoryNames.size() / 2; ++at) {
    const bool named =
        at > 0 && !name.empty() && kCategoryNames.substr(2 * at, 2).starts_with(name);
    if (named || name == "Any") set |= uint32_t{1} << at;
  }
  return set;
}

uint32_t next_fold(uint32_t character) {
  for (const FoldRun& run : kFoldRuns) {  // runs of stride 2 overlap; ASCII comes first
    if (run.first > character) break;
    if (character <= run.last && (character - run.first) % run.stride == 0)
      return character + static_cast<uint32_t>(run.delta);
  }
  return character;
}

}  // namespace coracle::cel
