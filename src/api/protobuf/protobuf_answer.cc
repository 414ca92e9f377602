// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/protobuf/protobuf_answer.h"

#include <bit>

#include "api/kind.h"
#include "api/meta.h"
#include "api/protobuf/crd_schema.h"
#include "api/protobuf/wire.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "base/timestamp.h"

namespace coracle::api {
namespace {

// Timestamp: seconds = 1, nanos = 2. An unreadable time is the zero time.
std::string time_message(json::Node value) {
  std::string out;
  const std::optional<Timestamp> at = parse_timestamp(value.string());
  if (!at) return out;
  put_number(out, 1, at->seconds);
  put_number(out, 2, at->nanos);
  return out;
}

std::string int_or_string(json::Node value) {
  std::string out;
  put_number(out, 1, value.is_string() ? 1 : 0);
  put_number(out, 2, value.is_string() ? 0 : value.integer());
  put_bytes(out, 3, value.string());
  return out;
}

// Of types that are one message or text on the wire.
std::string bytes_of(const Field& field, json::Node value) {
  std::string out;
  switch (field.type) {
    case Type::kObject:
      encode_protobuf(*field.message, value, out);
      return out;
    case Type::kTime:
    case Type::kMicroTime:
      return time_message(value);
    case Type::kQuantity:
      put_bytes(out, 1, value.string());
      return out;
    case Type::kIntOrString:
      return int_or_string(value);
    case Type::kRaw:
    case Type::kExtension:
      if (const Message* typed = wire_message(field); typed != nullptr) {
        json::Tree tree;
        wrap_schema(tree.make_root(value));
        encode_protobuf(*typed, tree.root(), out);
      } else {
        put_bytes(out, 1, json::write(value));
      }
      return out;
    case Type::kStrings:
      for (const json::Node each : value)
        put_bytes(out, 1, each.string());
      return out;
    case Type::kBytes:
      return from_base64(value.string()).value_or("");
    default:
      return std::string(value.string());
  }
}

void put_value(std::string& out, uint32_t number, const Field& field, json::Node value) {
  switch (field.type) {
    case Type::kInt32:
    case Type::kInt64:
      return put_number(out, number, value.integer());
    case Type::kBoolean:
      return put_number(out, number, value.boolean() ? 1 : 0);
    case Type::kDouble: {
      put_tag(out, number, Wire::kFixed64);
      return put_u64(out, std::bit_cast<uint64_t>(value.number()));
    }
    default:
      return put_bytes(out, number, bytes_of(field, value));
  }
}

void put_field(std::string& out, const Field& field, json::Node value) {
  if (field.shape == Shape::kOne) return put_value(out, field.number, field, value);
  for (const json::Node each : value) {
    if (field.shape == Shape::kList) {
      put_value(out, field.number, field, each);
      continue;
    }
    std::string entry;
    put_bytes(entry, 1, each.key());
    put_value(entry, 2, field, each);
    put_bytes(out, field.number, entry);
  }
}

// `embedded_in` is 0 for the message itself. That of a struct that Go embeds is its field number
// plus 16 times that of the struct around it. The fields of one struct lie together.
void put_fields(const Message& message, json::Node object, uint16_t embedded_in, std::string& out) {
  for (const Field& field : message.fields) {
    if (field.number == 0 || field.embedded_in != embedded_in) continue;
    const json::Node value = object[field.name];
    if (value && !value.is_null()) put_field(out, field, value);
  }
  uint16_t done = 0;
  for (const Field& field : message.fields) {
    const uint16_t inner = field.embedded_in;
    if (inner == 0 || inner == done || inner / 16 != embedded_in) continue;
    done = inner;
    std::string part;
    put_fields(message, object, inner, part);
    if (!part.empty()) put_bytes(out, inner % 16u, part);
  }
}

constexpr Field kPartialFields[] = {kMetadataField};
constexpr Message kPartial{"io.k8s.apimachinery.pkg.apis.meta.v1.PartialObjectMetadata",
                           kPartialFields};

// The message behind a kind; null: there is none.
const Message* message_of(std::string_view version, std::string_view kind) {
  if (kind == "PartialObjectMetadata") return &kPartial;
  if (const Message* body = find_body_message(version, kind); body != nullptr) return body;
  const Kind* found = find_kind_by_name(version, kind);
  return found == nullptr || found->is_custom ? nullptr : found->message;
}

Error no_message(std::string_view kind) {
  return fail(Code::kNotAcceptable, join({kind, " is served as application/json only"}));
}

// runtime.Unknown: typeMeta = 1 (apiVersion = 1, kind = 2), raw = 2.
Result<std::string> enveloped(json::Node document) {
  const std::string_view version = document["apiVersion"].string();
  const std::string_view kind = document["kind"].string();
  const Message* message = message_of(version, kind);
  if (message == nullptr) return no_message(kind);
  std::string raw;
  encode_protobuf(*message, document, raw);
  return protobuf_head(version, kind, raw.size()) += raw;
}

}  // namespace

void encode_protobuf(const Message& message, json::Node object, std::string& out) {
  put_fields(message, object, 0, out);
}

std::string protobuf_head(std::string_view version, std::string_view kind, size_t length) {
  std::string type;
  put_bytes(type, 1, version);
  put_bytes(type, 2, kind);
  std::string out("k8s\0", 4);
  put_bytes(out, 1, type);
  put_tag(out, 2, Wire::kBytes);
  put_varint(out, length);
  return out;
}

Result<> append_protobuf_item(std::string& out, std::string_view text) {
  json::Tree tree;
  const json::Node item = TRY(tree.parse(text));
  const std::string_view kind = item["kind"].string();
  const Message* message = message_of(item["apiVersion"].string(), kind);
  if (message == nullptr) return no_message(kind);
  std::string part;
  encode_protobuf(*message, item, part);
  put_bytes(out, 2, part);
  return {};
}

void append_protobuf_list_metadata(std::string& out, std::string_view text) {
  json::Tree tree;
  std::string part;
  if (const Result<json::Node> metadata = tree.parse(text); metadata)
    encode_protobuf(kListMeta, *metadata, part);
  put_bytes(out, 1, part);
}

Result<std::string> protobuf_answer(std::string_view text) {
  json::Tree tree;
  return enveloped(TRY(tree.parse(text)));
}

// WatchEvent: type = 1, object = 2 (RawExtension: raw = 1); the length in network byte order.
Result<std::string> protobuf_event(std::string_view text) {
  json::Tree tree;
  const json::Node event = TRY(tree.parse(text));
  std::string object;
  put_bytes(object, 1, TRY(enveloped(event["object"])));
  std::string out;
  put_bytes(out, 1, event["type"].string());
  put_bytes(out, 2, object);
  std::string frame;
  for (int shift = 24; shift >= 0; shift -= 8)
    frame += static_cast<char>(out.size() >> shift);
  return frame += out;
}

}  // namespace coracle::api
