// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/item.h"

#include <cmath>
#include <cstdlib>
#include <cstring>
#include <string>

#include "json/member_index.h"

namespace coracle::json {

namespace {

// Copies `text` to `offset` bytes behind the item.
std::string_view copy_behind(Item* item, std::string_view text, size_t offset = 0) {
  char* const to = reinterpret_cast<char*>(item + 1) + offset;
  if (!text.empty()) std::memmove(to, text.data(), text.size());
  to[text.size()] = '\0';
  return {to, text.size()};
}

// The item, its key and its string are one allocation.
Item* copy_with_key(Arena& arena, const Item* from, bool has_key) {
  const size_t key_bytes = has_key ? from->key_size + size_t{1} : 0;
  const bool is_string = from->is(Type::kString);
  Item* copy = new_item(arena, from->type, key_bytes + (is_string ? from->size + size_t{1} : 0));
  if (has_key) share_name(copy, copy_behind(copy, from->key()));
  if (!from->is_container()) take_value(copy, from);
  if (is_string) copy->value.characters = copy_behind(copy, from->text(), key_bytes).data();
  for (const Item* child = from->first(); child != nullptr; child = child->following())
    link_last(copy, copy_with_key(arena, child, from->is(Type::kObject)));
  return copy;
}

}  // namespace

Item* new_text(Arena& arena, std::string_view text) {
  Item* item = new_item(arena, Type::kString, text.size() + 1);
  item->value.characters = copy_behind(item, text).data();
  item->size = static_cast<uint32_t>(text.size());
  return item;
}

Item* new_member(Arena& arena, Type type, std::string_view name) {
  Item* item = new_item(arena, type, name.size() + 1);
  share_name(item, copy_behind(item, name));
  return item;
}

Item* new_number(Arena& arena, double value) {
  Item* item = new_item(arena, Type::kNumber);
  item->value.real = value;
  return item;
}

Item* new_integer(Arena& arena, int64_t value) {
  constexpr int64_t kExactMax = int64_t{1} << 53;
  Item* item = new_number(arena, static_cast<double>(value));
  if (value >= -kExactMax && value <= kExactMax) return item;
  item->value.whole = value;
  item->flag = true;
  return item;
}

Item* new_double(Arena& arena, double value) {
  if (std::fabs(value) <= 0x1p53 || std::fabs(value) >= 0x1p63) return new_number(arena, value);
  std::string digits;
  write_number(digits, value);
  return new_integer(arena, std::strtoll(digits.c_str(), nullptr, 10));
}

Item* copy_item(Arena& arena, const Item* from) {
  return copy_with_key(arena, from, false);
}

void name_item(Arena& arena, Item* item, std::string_view name) {
  share_name(item, arena.copy(name));
}

void take_value(Item* to, const Item* from) {
  to->type = from->type;
  to->flag = from->flag;
  to->walks = from->walks;
  to->value = from->value;
  to->size = from->size;
}

void link_before(Item* parent, Item* successor, Item* child) {
  if (successor == nullptr) return link_last(parent, child);
  if (parent->is_indexed()) index_inserted_member(parent, child);
  ++parent->size;
  child->next = successor;
  child->prev = successor->prev;
  successor->prev = child;
  if (parent->value.child == successor) {
    parent->value.child = child;
  } else {
    child->prev->next = child;
  }
}

void unlink(Item* parent, Item* child) {
  if (parent->is_indexed()) unindex_member(parent, child);
  if (--parent->size == 0) {
    unlink_all(parent);
  } else if (parent->value.child == child) {
    parent->value.child = child->next;
    child->next->prev = child->prev;
  } else {
    child->prev->next = child->next;
    (child->next != nullptr ? child->next->prev : last_child(parent)) = child->prev;
  }
  child->next = child->prev = nullptr;
}

void unlink_all(Item* parent) {
  parent->value.child = nullptr;
  parent->size = 0;
  parent->flag = false;
}

}  // namespace coracle::json
