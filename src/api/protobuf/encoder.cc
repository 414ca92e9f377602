// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/protobuf/encoder.h"

#include <bit>
#include <charconv>
#include <cstring>

#include "api/protobuf/crd_schema.h"
#include "api/schema/field_cursor.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/timestamp.h"

namespace coracle::api {
namespace {

constexpr size_t kAheadBytes = 512;  // by which the output grows beyond what is needed
constexpr Field kStringItem = text("items", 1);

size_t varint_bytes(uint64_t value) {
  return value < 0x80 ? 1 : (static_cast<size_t>(std::bit_width(value)) + 6) / 7;
}

void store_varint(char* to, uint64_t value) {
  for (; value >= 0x80; value >>= 7)
    *to++ = static_cast<char>(value | 0x80);
  *to = static_cast<char>(value);
}

}  // namespace

ProtobufEncoder::ProtobufEncoder(std::string* out)
    : out_(out),
      size_(out == nullptr ? 0 : out->size()) {}

size_t ProtobufEncoder::finish() {
  if (out_ != nullptr) out_->resize(size_);
  return size_;
}

// Returns where the new bytes go, or null if they are only counted.
inline char* ProtobufEncoder::extend(size_t bytes) {
  size_ += bytes;
  if (out_ == nullptr) return nullptr;
  if (size_ > out_->size()) out_->resize(size_ + kAheadBytes);
  return out_->data() + size_ - bytes;
}

void ProtobufEncoder::add_varint(uint64_t value) {
  if (char* to = extend(varint_bytes(value))) store_varint(to, value);
}

void ProtobufEncoder::add_tag(uint32_t number, Wire wire) {
  add_varint(number << 3 | static_cast<uint32_t>(wire));
}

void ProtobufEncoder::add_number(uint32_t number, int64_t value) {
  add_tag(number, Wire::kVarint);
  add_varint(static_cast<uint64_t>(value));
}

void ProtobufEncoder::add_raw(std::string_view bytes) {
  if (char* to = extend(bytes.size())) bytes.copy(to, bytes.size());
}

void ProtobufEncoder::add_bytes(uint32_t number, std::string_view bytes) {
  add_tag(number, Wire::kBytes);
  add_varint(bytes.size());
  add_raw(bytes);
}

// Most lengths fit into the one byte that is left for them. Longer content is moved.
size_t ProtobufEncoder::open(uint32_t number) {
  add_tag(number, Wire::kBytes);
  extend(1);
  return size_;
}

void ProtobufEncoder::close(size_t opened) {
  const size_t length = size_ - opened;
  const size_t more = varint_bytes(length) - 1;
  if (extend(more) == nullptr) return;
  char* const content = out_->data() + opened;
  if (more > 0) std::memmove(content + more, content, length);
  store_varint(content - 1, length);
}

void ProtobufEncoder::add_fields(const Message& message, std::string_view json) {
  // Protobuf is nearly always shorter, so the string does not double its capacity.
  if (out_ != nullptr) out_->reserve(size_ + json.size() + kAheadBytes);
  input_ = Skimmer(json);
  if (!encode_object(message)) omitted_ = message.definition;
}

bool ProtobufEncoder::encode_object(const Message& message) {
  if (depth_ >= limits::kJsonDepthMax || !input_.take('{')) return false;
  if (input_.take('}')) return true;
  FieldCursor fields(message);
  do {
    std::string_view name;
    if (!input_.take_string(name) || !input_.take(':')) return false;
    if (is_at('n') && input_.take("null")) continue;
    const Field* field = fields.find(name);
    const Skimmer value = input_;
    const size_t size = size_;
    ++depth_;
    const bool is_encoded = field != nullptr && encode_field(*field);
    --depth_;
    if (is_encoded) continue;
    omitted_ = name.empty() ? "\"\"" : name;
    size_ = size;
    input_ = value;
    if (!input_.skip_value()) return false;
  } while (input_.take(','));
  return input_.take('}');
}

bool ProtobufEncoder::encode_schema_union(const Message& message) {
  const Field* field = message.find(is_at('{') ? "schema" : is_at('[') ? "list" : "allows");
  if (const Field* allows = message.find("allows"); allows != nullptr && field != allows)
    add_number(allows->number, 1);
  return field != nullptr && encode_field(*field);
}

// A struct that Go embeds is written once for each of its fields. Protobuf's readers merge them.
bool ProtobufEncoder::encode_field(const Field& field) {
  if (field.number == 0) return input_.skip_value();  // kind and apiVersion are in the envelope
  const size_t outer = field.embedded_in >= 16 ? open(field.embedded_in / 16U) : 0;
  const size_t inner = field.embedded_in > 0 ? open(field.embedded_in % 16U) : 0;
  const bool is_encoded = field.shape == Shape::kOne    ? encode_value(field, field.number)
                          : field.shape == Shape::kList ? encode_items(field)
                                                        : encode_entries(field);
  if (inner > 0) close(inner);
  if (outer > 0) close(outer);
  return is_encoded;
}

bool ProtobufEncoder::encode_items(const Field& field) {
  if (!input_.take('[')) return false;
  if (input_.take(']')) return true;
  do {
    if (!encode_value(field, field.number)) return false;
  } while (input_.take(','));
  return input_.take(']');
}

// Each entry is a message: key = 1, value = 2.
bool ProtobufEncoder::encode_entries(const Field& field) {
  if (!input_.take('{')) return false;
  if (input_.take('}')) return true;
  do {
    const size_t entry = open(field.number);
    if (!encode_string(1) || !input_.take(':') || !encode_value(field, 2)) return false;
    close(entry);
  } while (input_.take(','));
  return input_.take('}');
}

// In a list or map, Go reads null as the zero value.
bool ProtobufEncoder::encode_value(const Field& field, uint32_t number) {
  const Type type = field.type;
  if (type == Type::kString && is_at('"')) return encode_string(number);
  if (type == Type::kInt32 || type == Type::kInt64 || type == Type::kBoolean ||
      type == Type::kDouble)
    return encode_number(type, number);
  const size_t opened = open(number);
  if (!(is_at('n') ? input_.take("null") : encode_content(field))) return false;
  close(opened);
  return true;
}

bool ProtobufEncoder::encode_content(const Field& field) {
  std::string_view text;
  switch (field.type) {
    case Type::kObject:
      return is_schema_union(*field.message) ? encode_schema_union(*field.message)
                                             : encode_object(*field.message);
    case Type::kBytes: {
      const std::optional<std::string> bytes = take_text(text) ? from_base64(text) : std::nullopt;
      if (bytes) add_raw(*bytes);
      return bytes.has_value();
    }
    case Type::kTime:
    case Type::kMicroTime: {
      if (!take_text(text)) return false;
      const std::optional<Timestamp> time = parse_timestamp(text);
      if (!time) return text.empty();
      add_number(1, time->seconds);
      add_number(2, time->nanos);
      return true;
    }
    case Type::kQuantity:
      if (is_at('"')) return encode_string(1);
      add_bytes(1, input_.take_value());
      return true;
    case Type::kIntOrString:  // type = 1, intVal = 2, strVal = 3
      add_number(1, is_at('"') ? 1 : 0);
      return is_at('"') ? encode_string(3) : encode_number(Type::kInt32, 2);
    case Type::kRaw:
    case Type::kExtension:
      if (const Message* typed = wire_message(field)) return encode_object(*typed);
      add_bytes(1, input_.take_value());
      return true;
    case Type::kStrings:
      return encode_items(kStringItem);
    default:
      return false;
  }
}

bool ProtobufEncoder::encode_number(Type type, uint32_t number) {
  const std::string_view text = input_.take_value();
  if (text.empty()) return false;
  if (type == Type::kDouble) {
    json::Tree tree;
    if (!tree.parse(text) || !tree.root().is_number()) return false;
    std::string bytes;
    put_u64(bytes, std::bit_cast<uint64_t>(tree.root().number()));
    add_tag(number, Wire::kFixed64);
    add_raw(bytes);
    return true;
  }
  if (type == Type::kBoolean || text == "null") {
    add_number(number, text == "true" ? 1 : 0);
    return text == "true" || text == "false" || text == "null";
  }
  int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  add_number(number, value);
  return error == std::errc() && end == text.data() + text.size();
}

bool ProtobufEncoder::encode_string(uint32_t number) {
  std::string_view text;
  if (!take_text(text)) return false;
  add_bytes(number, text);
  return true;
}

bool ProtobufEncoder::take_text(std::string_view& text) {
  if (!input_.take_string(text)) return false;
  if (text.find('\\') == std::string_view::npos) return true;
  const std::string_view literal(text.data() - 1, text.size() + 2);
  const Result<json::Node> parsed = unescaped_.emplace().parse(literal);
  if (parsed) text = parsed->string();
  return parsed.has_value();
}

}  // namespace coracle::api
