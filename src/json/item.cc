// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/item.h"

#include <cmath>
#include <cstdlib>
#include <cstring>
#include <string>

#include "json/member_index.h"

namespace coracle::json {

namespace {

char* copy_behind(Item* item, std::string_view text) {
  char* const to = reinterpret_cast<char*>(item + 1);
  if (!text.empty()) std::memcpy(to, text.data(), text.size());
  to[text.size()] = '\0';
  return to;
}

}  // namespace

Item* new_text(Arena& arena, std::string_view text) {
  Item* item = new_item(arena, cJSON_String, text.size() + 1);
  item->valuestring = copy_behind(item, text);
  item->text_size = static_cast<uint32_t>(text.size());
  return item;
}

Item* new_member(Arena& arena, int type, std::string_view name) {
  Item* item = new_item(arena, type, name.size() + 1);
  item->string = copy_behind(item, name);
  item->key_size = static_cast<uint32_t>(name.size());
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
  if (from->valuestring != nullptr && !from->is(cJSON_Object)) {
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
  to->valueint = from->valueint;
  to->valuestring = from->valuestring;
  to->valuedouble = from->valuedouble;
  to->text_size = from->text_size;
}

void link_before(Item* parent, Item* successor, Item* child) {
  if (successor == nullptr) return link_last(parent, child);
  if (parent->valuestring != nullptr) index_inserted_member(parent, child);
  ++parent->valueint;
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
  if (parent->valuestring != nullptr) unindex_member(parent, child);
  --parent->valueint;
  if (parent->child == child) {
    parent->child = child->next;
    if (child->next != nullptr) child->next->prev = child->prev;
  } else {
    child->prev->next = child->next;
    (child->next != nullptr ? child->next : parent->child)->prev = child->prev;
  }
  child->next = child->prev = nullptr;
}

}  // namespace coracle::json
