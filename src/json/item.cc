// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/item.h"

#include <cmath>
#include <cstdlib>
#include <cstring>
#include <new>
#include <string>

namespace coracle::json {

// cJSON's invariant for siblings: next ends with null, and the first child's prev is the last
// child.

// Each member by itself: `Item{}` is `rep stos` where code has to be small, slower than all the
// rest.
Item* new_item(Arena& arena, int type) {
  Item* item = new (arena.allocate(sizeof(Item))) Item;
  item->next = item->prev = item->child = nullptr;
  item->type = type;
  item->valuestring = item->string = nullptr;
  item->valueint = 0;
  item->valuedouble = 0;
  item->key_size = item->text_size = 0;
  return item;
}

Item* new_text(Arena& arena, std::string_view text) {
  Item* item = new_item(arena, cJSON_String);
  item->valuestring = const_cast<char*>(arena.copy(text).data());
  item->text_size = static_cast<uint32_t>(text.size());
  return item;
}

Item* new_number(Arena& arena, double value) {
  Item* item = new_item(arena, cJSON_Number);
  item->valuedouble = value;
  return item;
}

Item* new_integer(Arena& arena, int64_t value) {
  constexpr int64_t kExactMax = int64_t{1} << 53;
  Item* item = new_number(arena, static_cast<double>(value));
  if (value >= -kExactMax && value <= kExactMax) return item;
  const std::string_view digits = arena.copy(std::to_string(value));
  item->valuestring = const_cast<char*>(digits.data());
  item->text_size = static_cast<uint32_t>(digits.size());
  return item;
}

Item* new_double(Arena& arena, double value) {
  if (std::fabs(value) <= 0x1p53 || std::fabs(value) >= 0x1p63) return new_number(arena, value);
  std::string digits;
  write_number(digits, value);
  return new_integer(arena, std::strtoll(digits.c_str(), nullptr, 10));
}

Item* copy_item(Arena& arena, const Item* from) {
  Item* copy = new_item(arena, from->type);
  copy->valuedouble = from->valuedouble;
  if (from->valuestring != nullptr) {
    copy->valuestring = const_cast<char*>(arena.copy(from->text()).data());
    copy->text_size = from->text_size;
  }
  for (const Item* child = from->first(); child != nullptr; child = child->following()) {
    Item* made = copy_item(arena, child);
    if (child->string != nullptr) name_item(arena, made, child->key());
    link_last(copy, made);
  }
  return copy;
}

void name_item(Arena& arena, Item* item, std::string_view name) {
  item->string = const_cast<char*>(arena.copy(name).data());
  item->key_size = static_cast<uint32_t>(name.size());
}

void take_value(Item* to, const Item* from) {
  to->type = from->type;
  to->child = from->child;
  to->valuestring = from->valuestring;
  to->valuedouble = from->valuedouble;
  to->text_size = from->text_size;
}

void link_last(Item* parent, Item* child) {
  child->next = nullptr;
  if (parent->child == nullptr) {
    parent->child = child;
  } else {
    child->prev = parent->child->prev;
    child->prev->next = child;
  }
  parent->child->prev = child;
}

void link_before(Item* parent, Item* successor, Item* child) {
  if (successor == nullptr) return link_last(parent, child);
  child->next = successor;
  child->prev = successor->prev;
  successor->prev = child;
  if (parent->child == successor) {
    parent->child = child;
  } else {
    child->prev->next = child;
  }
}

void unlink(Item* parent, Item* child) {
  if (parent->child == child) {
    parent->child = child->next;
    if (child->next != nullptr) child->next->prev = child->prev;
  } else {
    child->prev->next = child->next;
    (child->next != nullptr ? child->next : parent->child)->prev = child->prev;
  }
  child->next = child->prev = nullptr;
}

Item* find_child(const Item* object, std::string_view name) {
  if (name.data() == nullptr) name = "";  // memcmp takes none
  for (Item* child = object->first(); child != nullptr; child = child->following()) {
    if (child->key_size == name.size() && *child->string == *name.data() &&
        std::memcmp(child->string, name.data(), name.size()) == 0) {
      return child;
    }
  }
  return nullptr;
}

}  // namespace coracle::json
