// SPDX-License-Identifier: GPL-2.0-or-later
// Making and linking items (item_layout.h). Items live in the arena of their Tree: cJSON's
// allocating functions and cJSON_Delete must never see one. Only for src/json.
#pragma once

#include <cstdint>
#include <cstring>
#include <new>
#include <string_view>

#include "base/arena.h"
#include "json/tree.h"

namespace coracle::json {

// In the type of a string that was read with a NUL. It is written as it came; a NUL that code puts
// into a string, as from a container's output, is written as U+FFFD.
inline constexpr int kHoldsNul = 1 << 12;

struct Inside {
  static Item* item(Node node) { return static_cast<Item*>(node.item_); }
  static Tree* tree(Node node) { return node.tree_; }
  static Node node(Item* item, Tree* tree) { return item == nullptr ? Node() : Node(item, tree); }
  static Arena& arena(Tree* tree) { return tree->arena_; }
};

Item* new_member(Arena& arena, int type, std::string_view name);
Item* new_text(Arena& arena, std::string_view text);
Item* new_number(Arena& arena, double value);
Item* new_integer(Arena& arena, int64_t value);   // has its digits as text if a double is not exact
Item* new_double(Arena& arena, double value);     // an integer if it is written as one
Item* copy_item(Arena& arena, const Item* from);  // deep; without key and siblings
void name_item(Arena& arena, Item* item, std::string_view name);
void take_value(Item* to, const Item* from);  // `to` keeps its key and siblings
void link_before(Item* parent, Item* successor, Item* child);
void unlink(Item* parent, Item* child);

// Each member by itself: `Item{}` is `rep stos` where code has to be small, slower than all the
// rest.
inline Item* new_item(Arena& arena, int type, size_t bytes_behind = 0) {
  Item* item = new (arena.allocate(sizeof(Item) + bytes_behind)) Item;
  item->next = item->prev = item->child = nullptr;
  item->type = type;
  item->valuestring = item->string = nullptr;
  item->valueint = 0;
  item->valuedouble = 0;
  item->key_size = item->text_size = 0;
  return item;
}

// cJSON's invariant for siblings: next ends with null, and the first child's prev is the last
// child. A container's `valueint` is the number of its children.
inline void link_last(Item* parent, Item* child) {
  ++parent->valueint;
  child->next = nullptr;
  if (parent->child == nullptr) {
    parent->child = child;
  } else {
    child->prev = parent->child->prev;
    child->prev->next = child;
  }
  parent->child->prev = child;
}

inline bool has_name(const Item* member, std::string_view name) {  // `name` has data
  return member->key_size == name.size() && *member->string == *name.data() &&
         std::memcmp(member->string, name.data(), name.size()) == 0;
}

// Walks the members. A loop that searches one object again and again needs member_index.h.
inline Item* find_child(const Item* object, std::string_view name) {
  if (name.data() == nullptr) name = "";  // memcmp takes none
  for (Item* child = object->first(); child != nullptr; child = child->following()) {
    if (has_name(child, name)) return child;
  }
  return nullptr;
}

}  // namespace coracle::json
