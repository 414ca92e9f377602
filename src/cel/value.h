// SPDX-License-Identifier: GPL-2.0-or-later
// A value of the Common Expression Language in 16 bytes. Texts, lists and maps are borrowed: from a
// document, the source of the expression or the arena of the Evaluation that made them.
#pragma once

#include <cstdint>
#include <string_view>

#include "json/tree.h"

namespace coracle::cel {

// The letters also spell the signatures of functions (function.h). Rooms above may add types of
// their own: any other letter.
enum class Type : char {
  kError = '!',
  kAny = '*',  // of declarations only
  kNull = 'n',
  kBool = 'b',
  kInt = 'i',
  kUint = 'u',
  kDouble = 'd',
  kString = 's',
  kBytes = 'y',
  kList = 'l',
  kMap = 'm',
  kTime = 't',
  kDuration = 'r',
  kType = 'T',
  kOptional = 'o',
  kUrl = 'U',
  kIp = 'I',
  kCidr = 'C',
};

// A list or map inside a document, with what its schema says of it (a null Node: nothing).
struct Branch {
  json::Node node;
  json::Node schema;
};

struct Value {
  Type type = Type::kNull;
  bool in_document = false;  // kList, kMap: `branch`, not `items`
  union {
    int16_t east_minutes = 0;  // kTime: the offset that it was written with
    int16_t form;              // types of other modules: a fact that does not count for equality
  };
  uint32_t size = 0;  // bytes of text; items of a list; keys and values of a map; nanos of kTime
  union {
    int64_t integer = 0;  // kBool, kInt; nanoseconds of kDuration; Unix seconds of kTime
    uint64_t natural;
    double number;
    const char* bytes;
    const Value* items;  // of a map: key, value, key, value; of kOptional: one or none
    const Branch* branch;
  };

  bool failed() const { return type == Type::kError; }
  bool is_true() const { return type == Type::kBool && integer != 0; }
  bool is_number() const {
    return type == Type::kInt || type == Type::kUint || type == Type::kDouble;
  }
  std::string_view text() const { return {bytes, size}; }  // also the message of kError
};

inline Value boolean(bool value) {
  Value out;
  out.type = Type::kBool;
  out.integer = value ? 1 : 0;
  return out;
}
inline Value integer(int64_t value, Type type = Type::kInt) {
  Value out;
  out.type = type;
  out.integer = value;
  return out;
}
inline Value natural(uint64_t value) {
  Value out;
  out.type = Type::kUint;
  out.natural = value;
  return out;
}
inline Value real(double value) {
  Value out;
  out.type = Type::kDouble;
  out.number = value;
  return out;
}
// Borrows the text.
inline Value text(std::string_view value, Type type = Type::kString) {
  Value out;
  out.type = type;
  out.size = static_cast<uint32_t>(value.size());
  out.bytes = value.data();
  return out;
}
inline Value error(std::string_view message) {
  return text(message, Type::kError);
}
inline Value list(const Value* items, size_t size) {
  Value out;
  out.type = Type::kList;
  out.size = static_cast<uint32_t>(size);
  out.items = items;
  return out;
}
inline Value optional(const Value* content) {  // null: none
  Value out;
  out.type = Type::kOptional;
  out.items = content;
  return out;
}

std::string_view type_name(Type type);  // "int", "google.protobuf.Timestamp"

}  // namespace coracle::cel
