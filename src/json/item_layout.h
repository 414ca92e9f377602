// SPDX-License-Identifier: GPL-2.0-or-later
// How a node lies in memory. A request holds up to three trees of 262,144 nodes, so each byte here
// counts against the smallest board. Only for src/json.
#pragma once

#include <cstdint>
#include <string_view>

namespace coracle::json {

enum class Type : uint8_t { kNull, kFalse, kTrue, kNumber, kString, kArray, kObject };

struct Item {
  static constexpr uint32_t kKeyBytesMax = (1u << 24) - 1;

  // Siblings. `next` ends with null. The first child's `prev` leads to the last (item.h).
  Item* next;
  Item* prev;
  const char* name;
  union {
    Item* child;
    const char* characters;
    double real;
    int64_t whole;
  } value;
  uint32_t size;  // a container's children, or a string's bytes
  uint32_t key_size : 24;
  Type type : 3;
  // Of a string: it was read with a NUL, and is written as it came. A NUL that code puts into a
  // string, as from a container's output, is written as U+FFFD.
  // Of a number: it is in `whole`, because no double can hold it.
  // Of an object: it has an index (member_index.h).
  bool flag : 1;
  uint32_t walks : 4;  // of a large object: the searches that it has had without an index

  std::string_view key() const { return {name, key_size}; }
  std::string_view text() const {
    return is(Type::kString) ? std::string_view(value.characters, size) : std::string_view();
  }
  double number() const { return flag ? static_cast<double>(value.whole) : value.real; }
  Item* first() const { return is_container() ? value.child : nullptr; }
  Item* following() const { return next; }
  bool is(Type wanted) const { return type == wanted; }
  bool is_container() const { return type >= Type::kArray; }
  bool holds_nul() const { return flag && is(Type::kString); }
  bool is_long_integer() const { return flag && is(Type::kNumber); }
  bool is_indexed() const { return flag && is(Type::kObject); }
};
static_assert(sizeof(Item) <= 40);

}  // namespace coracle::json
