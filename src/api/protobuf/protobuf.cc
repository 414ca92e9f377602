// SPDX-License-Identifier: GPL-2.0-or-later
// Protobuf bodies to JSON trees, driven by the field numbers of the kind table. What comes out is
// what Go would have written as JSON: empty strings only of pointers and required fields, times and
// quantities as text, embedded structs flat.
#include <cstring>

#include "api/protobuf/crd_schema.h"
#include "api/protobuf/wire.h"
#include "api/schema/processing.h"
#include "api/schema/zero_values.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/timestamp.h"

namespace coracle::api {
namespace {

constexpr std::string_view kMagic{"k8s\0", 4};
constexpr const char* kTooManyValues = "too many values (the limit is 262144)";

Error malformed(std::string_view why) {
  return fail(Code::kBadRequest, join({"unable to decode protobuf body: ", why}));
}

size_t utf8_tail(uint8_t lead) {
  if (lead < 0x80) return 0;
  if (lead >= 0xC2 && lead <= 0xDF) return 1;
  if (lead >= 0xE0 && lead <= 0xEF) return 2;
  if (lead >= 0xF0 && lead <= 0xF4) return 3;
  return SIZE_MAX;
}

// What the strict JSON scanner accepts: UTF-8 by RFC 3629 without NUL.
bool is_text(std::string_view text) {
  for (size_t i = 0; i < text.size();) {
    const auto lead = static_cast<uint8_t>(text[i]);
    if (lead > 0 && lead < 0x80) {
      ++i;
      continue;
    }
    const size_t tail = utf8_tail(lead);
    if (lead == 0 || tail >= text.size() - i) return false;
    uint32_t code = lead & (0x3Fu >> tail);
    for (size_t k = 1; k <= tail; k++) {
      const auto byte = static_cast<uint8_t>(text[i + k]);
      if ((byte & 0xC0) != 0x80) return false;
      code = code << 6 | (byte & 0x3Fu);
    }
    const bool overlong = (tail == 2 && code < 0x800) || (tail == 3 && code < 0x10000);
    if (overlong || code > 0x10FFFF || (code >= 0xD800 && code <= 0xDFFF)) return false;
    i += tail + 1;
  }
  return true;
}

// `embedded_in` is the number of the sub-message, of one inside another 16 times the outer one
// more.
const Field* find_number(const Message& message, uint32_t number, uint16_t embedded_in) {
  for (const Field& field : message.fields) {
    if (field.number == number && field.embedded_in == embedded_in) return &field;
  }
  return nullptr;
}

bool is_embedded(const Message& message, uint32_t number) {
  for (const Field& field : message.fields) {
    if (field.embedded_in == number) return true;
  }
  return false;
}

bool is_number(Type type) {
  return type == Type::kInt32 || type == Type::kInt64 || type == Type::kBoolean ||
         type == Type::kDouble;
}

// Go's JSON has "" for a pointer to it, and for a required string, which lacks omitempty.
bool is_written_empty(const Message& message, const Field& field) {
  const bool required = field.type == Type::kString && (field.is_required || field.is_listed);
  return required || keeps_empty_string(message, field) || refuses_empty_string(message, field);
}

// Where one scalar goes: a member of an object, or the end of a list.
struct Slot {
  json::Node parent;
  std::string_view name;     // of the member
  bool drops_empty = false;  // "" is absence
  bool drops_zero = false;   // 0 and false are absence

  void text(std::string_view value) const {
    if (drops_empty && value.empty()) return;
    if (parent.is_array()) {
      parent.append(value);
    } else {
      parent.set(name, value);
    }
  }
  void integer(int64_t value) const {
    if (drops_zero && value == 0) return;
    if (parent.is_array()) {
      parent.append(value);
    } else {
      parent.set(name, value);
    }
  }
  void node(json::Node value) const {
    if (parent.is_array()) {
      parent.append(value);
    } else {
      parent.set(name, value);
    }
  }
};

class ProtobufWalk {
 public:
  Result<> message(const Message& message,
                   std::string_view raw,
                   json::Node into,
                   uint16_t embedded_in) {
    if (++depth_ > limits::kJsonDepthMax) return malformed("too deep (the limit is 256 levels)");
    WireReader reader(raw);
    WireField wire;
    while (reader.next(wire)) {
      const Field* field = find_number(message, wire.number, embedded_in);
      if (field != nullptr && field->number != 0) {
        TRY(value(*field, wire, into));
        // An int-or-string that left no member was "".
        const bool is_empty = field->type == Type::kIntOrString
                                  ? !wire.bytes.empty() && !into[field->name]
                                  : wire.bytes.empty();
        if (field->shape == Shape::kOne && wire.wire == Wire::kBytes && is_empty &&
            is_written_empty(message, *field))
          into.set(field->name, "");
      } else if (const uint32_t inner = embedded_in * 16u + wire.number;
                 is_embedded(message, inner)) {
        if (wire.wire != Wire::kBytes) return malformed("wrong wire type");
        TRY(this->message(message, wire.bytes, into, static_cast<uint16_t>(inner)));
      }
    }
    depth_--;
    if (reader.failed()) return malformed("unexpected end or bad tag");
    return {};
  }

 private:
  Result<> value(const Field& field, const WireField& wire, json::Node into) {
    if (++nodes_ > limits::kJsonNodesMax) return malformed(kTooManyValues);
    switch (field.shape) {
      case Shape::kOne:
        return one(field, wire, into);
      case Shape::kList:
        return element(field, wire, into.array(field.name));
      case Shape::kMap:
        return entry(field, wire, into.object(field.name));
    }
    return {};
  }

  Result<> one(const Field& field, const WireField& wire, json::Node into) {
    if (field.type == Type::kObject) {
      if (wire.wire != Wire::kBytes) return malformed("wrong wire type");
      return message(*field.message, wire.bytes, into.object(field.name), 0);
    }
    if (const Message* typed = wire_message(field); typed != nullptr) {
      if (wire.wire != Wire::kBytes) return malformed("wrong wire type");
      into.remove(field.name);
      TRY(message(*typed, wire.bytes, into.object(field.name), 0));
      unwrap_schema(into[field.name]);
      return {};
    }
    return scalar(field, wire, {into, field.name, true, field.zero_is_absent});
  }

  Result<> element(const Field& field, const WireField& wire, json::Node list) {
    if (field.type == Type::kObject) {
      if (wire.wire != Wire::kBytes) return malformed("wrong wire type");
      return message(*field.message, wire.bytes, list.append_object(), 0);
    }
    if (is_number(field.type) && wire.wire == Wire::kBytes) return packed(field, wire.bytes, list);
    return scalar(field, wire, {list, {}});
  }

  Result<> packed(const Field& field, std::string_view bytes, json::Node list) {
    if (field.type == Type::kDouble) return malformed("packed doubles are not supported");
    WireReader reader(bytes);
    WireField wire;
    while (!reader.at_end()) {
      if (++nodes_ > limits::kJsonNodesMax) return malformed(kTooManyValues);
      if (!reader.varint(wire.value)) return malformed("bad varint");
      TRY(scalar(field, wire, {list, {}}));
    }
    return {};
  }

  // Maps are repeated messages of key = 1 and value = 2; either may be left out.
  Result<> entry(const Field& field, const WireField& wire, json::Node map) {
    if (wire.wire != Wire::kBytes) return malformed("wrong wire type");
    WireReader reader(wire.bytes);
    WireField part;
    WireField content;
    content.wire = is_number(field.type) ? Wire::kVarint : Wire::kBytes;
    std::string_view key;
    while (reader.next(part)) {
      if (part.number == 1 && part.wire == Wire::kBytes) key = part.bytes;
      if (part.number == 2) content = part;
    }
    if (reader.failed()) return malformed("unexpected end in map");
    if (!is_text(key)) return malformed("map key is not UTF-8");
    if (field.type == Type::kObject)
      return message(*field.message, content.bytes, map.object(key), 0);
    return scalar(field, content, {map, key});
  }

  Result<> scalar(const Field& field, const WireField& wire, const Slot& slot) {
    if (is_number(field.type)) return number(field, wire, slot);
    if (wire.wire != Wire::kBytes) return malformed("wrong wire type");
    switch (field.type) {
      case Type::kString:
        if (!is_text(wire.bytes)) return text_with_nul(wire.bytes, slot);
        slot.text(wire.bytes);
        return {};
      case Type::kBytes:
        slot.text(base64(wire.bytes));
        return {};
      case Type::kTime:
      case Type::kMicroTime:
        return time(field, wire.bytes, slot);
      case Type::kQuantity:
        return quantity(wire.bytes, slot);
      case Type::kIntOrString:
        return int_or_string(wire.bytes, slot);
      case Type::kRaw:
      case Type::kExtension:
        return raw(wire.bytes, slot);
      case Type::kStrings:
        return strings(wire.bytes, slot);
      default:
        return {};
    }
  }

  // Only a parser makes a string whose NUL is written as such. check_fields says where one may be.
  static Result<> text_with_nul(std::string_view bytes, const Slot& slot) {
    std::string literal;
    for (const std::string_view part : split(bytes, '\0')) {
      if (!is_text(part)) return malformed("string is not UTF-8");
      std::string quoted;
      json::write_string(quoted, part);
      if (!literal.empty()) quoted.replace(0, 1, "\\u0000");
      literal.append(quoted, 0, quoted.size() - 1);
    }
    json::Tree tree;
    slot.node(TRY(tree.parse(literal += '"')));
    return {};
  }

  static Result<> number(const Field& field, const WireField& wire, const Slot& slot) {
    if (field.type == Type::kDouble) return real(wire, slot);
    if (wire.wire != Wire::kVarint) return malformed("wrong wire type");
    if (field.type == Type::kBoolean) {
      if (slot.parent.is_array()) {
        json::Tree tree;
        slot.parent.append(tree.make_object().set("item", wire.value != 0));
      } else if (wire.value != 0 || !slot.drops_zero) {
        slot.parent.set(slot.name, wire.value != 0);
      }
      return {};
    }
    auto value = static_cast<int64_t>(wire.value);
    if (field.type == Type::kInt32) value = static_cast<int32_t>(wire.value);
    slot.integer(value);
    return {};
  }

  static Result<> real(const WireField& wire, const Slot& slot) {
    if (wire.wire != Wire::kFixed64) return malformed("wrong wire type");
    double value = 0;
    std::memcpy(&value, &wire.value, sizeof value);
    if (!(value - value == 0)) return malformed("number is not finite");
    if (slot.parent.is_array()) return malformed("lists of doubles are not supported");
    slot.parent.set_number(slot.name, value);
    return {};
  }

  // Timestamp: seconds = 1, nanos = 2. The zero time is an empty message.
  static Result<> time(const Field& field, std::string_view bytes, const Slot& slot) {
    WireReader reader(bytes);
    WireField part;
    int64_t seconds = 0;
    int64_t nanos = 0;
    while (reader.next(part)) {
      if (part.number == 1) seconds = static_cast<int64_t>(part.value);
      if (part.number == 2) nanos = static_cast<int32_t>(part.value);
    }
    if (reader.failed()) return malformed("bad time");
    // Go writes the zero time as null: no member, but an entry of a map stays.
    if (seconds == 0 && nanos == 0) {
      if (!slot.drops_empty && slot.parent.is_object()) slot.parent.set_null(slot.name);
      return {};
    }
    if (seconds > kTimestampMax || seconds < kTimestampMin || nanos < 0 || nanos > 999'999'999) {
      return malformed("time is out of range");
    }
    slot.text(write_timestamp({seconds, nanos}, field.type == Type::kMicroTime ? 6 : 0));
    return {};
  }

  static Result<> quantity(std::string_view bytes, const Slot& slot) {
    WireReader reader(bytes);
    WireField part;
    std::string_view text = "0";
    while (reader.next(part)) {
      if (part.number == 1 && part.wire == Wire::kBytes && !part.bytes.empty()) text = part.bytes;
    }
    if (reader.failed() || !is_text(text)) return malformed("bad quantity");
    slot.text(text);
    return {};
  }

  // type = 1 (0: integer, 1: string), intVal = 2, strVal = 3
  static Result<> int_or_string(std::string_view bytes, const Slot& slot) {
    WireReader reader(bytes);
    WireField part;
    bool is_string = false;
    int32_t number = 0;
    std::string_view text;
    while (reader.next(part)) {
      if (part.number == 1) is_string = part.value != 0;
      if (part.number == 2) number = static_cast<int32_t>(part.value);
      if (part.number == 3 && part.wire == Wire::kBytes) text = part.bytes;
    }
    if (reader.failed() || !is_text(text)) return malformed("bad IntOrString");
    if (is_string) {
      slot.text(text);
    } else {
      slot.integer(number);
    }
    return {};
  }

  // RawExtension.raw = 1, FieldsV1.Raw = 1: JSON as bytes.
  Result<> raw(std::string_view bytes, const Slot& slot) {
    WireReader reader(bytes);
    WireField part;
    std::string_view text;
    while (reader.next(part)) {
      if (part.number == 1 && part.wire == Wire::kBytes) text = part.bytes;
    }
    if (reader.failed()) return malformed("bad raw value");
    if (text.empty() && slot.parent.is_object()) return {};
    if (text.empty()) text = "null";  // in an enum
    nodes_ += text.size() / 2;        // no JSON text has more values
    if (nodes_ > limits::kJsonNodesMax) return malformed(kTooManyValues);
    json::Tree tree;
    slot.node(TRY(tree.parse(text)));
    return {};
  }

  // ExtraValue: items = 1
  Result<> strings(std::string_view bytes, const Slot& slot) {
    WireReader reader(bytes);
    WireField part;
    const json::Node list = slot.parent.is_object() ? slot.parent.array(slot.name) : json::Node();
    while (reader.next(part)) {
      if (part.number != 1) continue;
      if (++nodes_ > limits::kJsonNodesMax) return malformed(kTooManyValues);
      if (part.wire != Wire::kBytes || !is_text(part.bytes))
        return malformed("bad list of strings");
      list.append(part.bytes);
    }
    if (reader.failed()) return malformed("bad list of strings");
    return {};
  }

  size_t depth_ = 0;
  size_t nodes_ = 0;
};

}  // namespace

Result<ProtobufEnvelope> open_protobuf(std::string_view body) {
  if (!body.starts_with(kMagic)) return malformed("the prefix k8s\\0 is missing");
  ProtobufEnvelope envelope;
  std::string_view type_meta;
  WireReader unknown(body.substr(kMagic.size()));
  WireField part;
  while (unknown.next(part)) {
    if (part.number > 4) continue;
    if (part.wire != Wire::kBytes) return malformed("wrong wire type in envelope");
    if (part.number == 1) type_meta = part.bytes;
    if (part.number == 2) envelope.raw = part.bytes;
    if (part.number == 3 && !part.bytes.empty())
      return malformed("content encodings are not supported");
  }
  WireReader type(type_meta);
  while (type.next(part)) {
    if (part.number == 1) envelope.api_version = part.bytes;
    if (part.number == 2) envelope.kind = part.bytes;
  }
  if (unknown.failed() || type.failed()) return malformed("unexpected end of envelope");
  if (!is_text(envelope.api_version) || !is_text(envelope.kind))
    return malformed("bad type in envelope");
  return envelope;
}

Result<> decode_protobuf(const Message& message, std::string_view raw, json::Node into) {
  return ProtobufWalk().message(message, raw, into, 0);
}

}  // namespace coracle::api
