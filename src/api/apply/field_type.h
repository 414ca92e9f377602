// SPDX-License-Identifier: GPL-2.0-or-later
// How a value is owned: as a whole, by member, or by item. Read from the kind table or the schema
// of a definition, or deduced from the value itself where there is no declaration (maps by key,
// lists as a whole).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/kind.h"
#include "api/schema/schema.h"
#include "base/arena.h"
#include "json/tree.h"

namespace coracle::api {

enum class Nature : uint8_t { kWhole, kStruct, kMap, kKeyed, kSet };

struct FieldType {
  const Field* field = nullptr;
  const Message* message = nullptr;
  const Message* parent = nullptr;
  bool element = false;    // of the field's list or map
  json::Node schema = {};  // what a definition declares, where there is no field or message

  Nature nature(json::Node value) const;
  FieldType member(std::string_view name) const;  // of a struct or map
  FieldType item() const;                         // of a list
  ListType list_type() const;
  // The keys of a list's items in their order, one by one: the least that comes after `last`.
  std::string_view key_behind(std::string_view last) const;
  // Of an item of this list: k:{"name":"web"} or v:"x" instead of what stands in `text`; false for
  // an item without its keys.
  bool element_of(json::Node value, std::string& text) const;
};
// That of whole objects of a kind. For a custom one it is valid only until the caller returns to
// the event loop (api/crd/schema_cache.h).
FieldType object_type(const Kind& kind);

// The members of an object, or the items of a list that have elements, by their names. Few are
// walked, many sorted once, so that no object makes this quadratic.
class Children {
 public:
  Children(Arena& arena, const FieldType& type, json::Node value);
  // By the name of a member or the element of an item: the first of these.
  json::Node find(std::string_view name);
  json::Node at(std::string_view element);  // of a FieldSet

 private:
  struct Child {
    std::string_view name;
    json::Node node;
  };
  Child* const children_;
  size_t count_ = 0;
  const bool items_;
  bool sorted_ = false;
};

}  // namespace coracle::api
