// SPDX-License-Identifier: GPL-2.0-or-later
// Making and linking items (item_layout.h). Items live in the arena of their Tree. Only for
// src/json.
#pragma once

#include <cstdint>
#include <cstring>
#include <new>
#include <string_view>

#include "base/arena.h"
#include "json/tree.h"

namespace coracle::json {

struct Inside {
  static Item* item(Node node) { return node.item_; }
  static Tree* tree(Node node) { return node.tree_; }
  static Node node(Item* item, Tree* tree) { return item == nullptr ? Node() : Node(item, tree); }
  static Arena& arena(Tree* tree) { return tree->arena_; }
  static Item*& root(Tree& tree) { return tree.root_; }
};

Item* new_member(Arena& arena, Type type, std::string_view name);
Item* new_text(Arena& arena, std::string_view text);
Item* new_number(Arena& arena, double value);
Item* new_integer(Arena& arena, int64_t value);
Item* new_double(Arena& arena, double value);     // an integer if it is written as one
Item* copy_item(Arena& arena, const Item* from);  // deep; without key and siblings
void name_item(Arena& arena, Item* item, std::string_view name);
void take_value(Item* to, const Item* from);  // `to` keeps its key and siblings
void link_before(Item* parent, Item* successor, Item* child);
void unlink(Item* parent, Item* child);
void unlink_all(Item* parent);

// Each member by itself: `Item{}` is `rep stos` where code has to be small, slower than all the
// rest.
inline Item* new_item(Arena& arena, Type type, size_t bytes_behind = 0) {
  Item* item = new (arena.allocate(sizeof(Item) + bytes_behind)) Item;
  item->next = item->prev = item->value.child = nullptr;
  item->name = nullptr;
  item->size = 0;
  item->key_size = 0;
  item->type = type;
  item->flag = false;
  item->walks = 0;
  return item;
}

// `name` is in the item's arena.
inline void share_name(Item* item, std::string_view name) {
  ASSERT(name.size() <= Item::kKeyBytesMax);
  item->name = name.data();
  item->key_size = name.size() & Item::kKeyBytesMax;
}

// Where a container with children keeps its last one: in `prev` of the first. In an object with an
// index, that points to the index, whose own `prev` has the last child.
inline Item*& last_child(Item* parent) {
  Item* const first = parent->value.child;
  return (parent->flag ? first->prev : first)->prev;
}

inline void link_last(Item* parent, Item* child) {
  ++parent->size;
  child->next = nullptr;
  if (parent->value.child == nullptr) {
    parent->value.child = child->prev = child;
    return;
  }
  Item*& last = last_child(parent);
  child->prev = last;
  last->next = child;
  last = child;
}

inline bool has_name(const Item* member, std::string_view name) {
  if (member->key_size != name.size()) return false;
  return name.empty() || (*member->name == name.front() &&
                          std::memcmp(member->name, name.data(), name.size()) == 0);
}

// Walks the members. A loop that searches one object again and again needs member_index.h.
inline Item* find_child(const Item* object, std::string_view name) {
  for (Item* child = object->first(); child != nullptr; child = child->following()) {
    if (has_name(child, name)) return child;
  }
  return nullptr;
}

}  // namespace coracle::json
