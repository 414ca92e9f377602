// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the member of an object by name. A large object that is searched repeatedly gets an index,
// so that a loop over one map with a lookup in another is not quadratic. The index lives in the
// tree's arena. Only for src/json.
#pragma once

#include <string_view>

#include "json/item.h"

namespace coracle::json {

inline constexpr size_t kUnindexedMembersMax = 32;

// `rest` is the first member that the caller has not compared yet.
Item* find_in_large_object(Arena& arena, Item* object, Item* rest, std::string_view name);

// The index notices appended members by itself. These two report the other changes.
void index_inserted_member(Item* object, Item* member);
void unindex_member(Item* object, Item* member);  // while it is still linked

inline Item* find_member(Arena& arena, Item* object, std::string_view name) {
  size_t left = kUnindexedMembersMax;
  for (Item* child = object->first(); child != nullptr; child = child->following()) {
    if (left-- == 0) return find_in_large_object(arena, object, child, name);
    if (has_name(child, name)) return child;
  }
  return nullptr;
}

}  // namespace coracle::json
