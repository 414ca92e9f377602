// SPDX-License-Identifier: GPL-2.0-or-later
// Searches in a tree. What is not found is a null Node.
#pragma once

#include "base/bytes.h"
#include "json/tree.h"

namespace coracle::json {

inline Node at_path(Node object, std::string_view path) {  // such as "spec.replicas"
  for (size_t dot = path.find('.'); dot != path.npos; dot = path.find('.')) {
    object = object[path.substr(0, dot)];
    path.remove_prefix(dot + 1);
  }
  return object[path];
}

inline Node find_by(Node list, std::string_view member, std::string_view value) {
  for (const Node item : list) {
    if (item[member].string() == value) return item;
  }
  return {};
}

inline bool has_item(Node strings, std::string_view value) {
  for (const Node item : strings) {
    if (item.string() == value) return true;
  }
  return false;
}

}  // namespace coracle::json
