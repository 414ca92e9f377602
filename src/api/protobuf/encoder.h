// SPDX-License-Identifier: GPL-2.0-or-later
// Compact JSON text to protobuf, in one pass and without a tree. Fields keep the order of the text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/protobuf/wire.h"
#include "api/schema/schema.h"
#include "api/skim.h"

namespace coracle::api {

class ProtobufEncoder {
 public:
  // Appends to `out`, which is complete after finish(). Null only counts the bytes.
  explicit ProtobufEncoder(std::string* out);

  void add_fields(const Message& message, std::string_view json);
  void add_bytes(uint32_t number, std::string_view bytes);
  void add_raw(std::string_view bytes);
  // What is added between these two is the content of one field.
  size_t open(uint32_t number);
  void close(size_t opened);

  size_t finish();  // returns the size, with what `out` had before
  // The name of a member that was left out, because the schema has no field of its name and type.
  // It points into the JSON text. Empty if nothing is missing.
  std::string_view omitted() const { return omitted_; }

 private:
  // These consume one JSON value. They return false if it is malformed or of another type.
  bool encode_object(const Message& message);
  bool encode_schema_union(const Message& message);
  bool encode_field(const Field& field);
  bool encode_items(const Field& field);
  bool encode_entries(const Field& field);
  bool encode_value(const Field& field, uint32_t number);
  bool encode_content(const Field& field);
  bool encode_number(Type type, uint32_t number);
  bool encode_string(uint32_t number);

  bool take_text(std::string_view& text);  // valid until the next call
  bool is_at(char first) const { return input_.rest().starts_with(first); }
  char* extend(size_t bytes);
  void add_varint(uint64_t value);
  void add_tag(uint32_t number, Wire wire);
  void add_number(uint32_t number, int64_t value);

  std::string* const out_;
  size_t size_;
  Skimmer input_{std::string_view()};
  size_t depth_ = 0;
  std::string_view omitted_;
  std::optional<json::Tree> unescaped_;
};

}  // namespace coracle::api
