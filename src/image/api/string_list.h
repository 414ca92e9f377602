// SPDX-License-Identifier: GPL-2.0-or-later
// Short lists of strings, and their JSON form.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "json/tree.h"
#include "json/writer.h"

namespace coracle::node {

inline bool has_string(const std::vector<std::string>& list, std::string_view item) {
  return std::ranges::find(list, item) != list.end();
}

inline void add_once(std::vector<std::string>& list, std::string_view item) {
  if (!has_string(list, item)) list.emplace_back(item);
}

inline std::vector<std::string> strings_of(json::Node list) {
  std::vector<std::string> all;
  for (const json::Node item : list)
    all.emplace_back(item.string());
  return all;
}

}  // namespace coracle::node
