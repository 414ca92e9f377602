// SPDX-License-Identifier: GPL-2.0-or-later
#include "cel/unicode.h"

#include <algorithm>

#include "base/bytes.h"
#include "cel/unicode_tables.h"

namespace coracle::cel {

uint32_t category_bit(uint32_t character) {
  const uint32_t* behind =
      std::upper_bound(std::begin(kCategoryRuns), std::end(kCategoryRuns), character << 5 | 31);
  return uint32_t{1} << (behind[-1] & 31);
}

std::string loose_name(std::string_view name) {
  std::string loose = lower_case(name);
  std::erase_if(loose, [](char c) { return c == ' ' || c == '_' || c == '-'; });
  return loose;
}

uint32_t named_categories(std::string_view name) {
  std::string wanted = loose_name(name);
  if (wanted.size() > 2) {
    const std::string prefix = join({wanted, "="});
    for (const std::string_view alias : split(kCategoryAliases, ' ')) {
      if (alias.starts_with(prefix)) wanted = alias.substr(prefix.size());
    }
  }
  uint32_t set = 0;
  for (size_t at = 0; at < kCategoryNames.size() / 2 && !wanted.empty(); ++at) {
    const std::string_view each = kCategoryNames.substr(2 * at, 2);
    const bool cased = each == "ll" || each == "lt" || each == "lu";
    if (each.starts_with(wanted) || wanted == "any" || (wanted == "assigned" && each != "cn") ||
        (wanted == "lc" && cased))
      set |= uint32_t{1} << at;
  }
  return set;
}

std::optional<uint32_t> named_script(std::string_view name) {
  const std::vector<std::string_view> names = split(trim(kScriptNames), ' ');
  const auto found = std::ranges::find(names, loose_name(name));
  if (found == names.end()) return std::nullopt;
  return static_cast<uint32_t>(found - names.begin());
}

bool is_in_script(uint32_t character, uint32_t script) {
  constexpr uint32_t kWithoutScript = 1u << kCategoryNames.find("cn") / 2 |
                                      1u << kCategoryNames.find("co") / 2 |
                                      1u << kCategoryNames.find("cs") / 2;
  const uint32_t* behind =
      std::upper_bound(std::begin(kScriptRuns), std::end(kScriptRuns), character << 8 | 255);
  return (behind[-1] & 255) == script && (category_bit(character) & kWithoutScript) == 0;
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
