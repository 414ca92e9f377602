// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/protobuf/protobuf_answer.h"

#include "api/meta.h"
#include "api/protobuf/encoder.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kPartialFields[] = {kKindField, kApiVersionField, kMetadataField};
constexpr uint32_t kEnvelopeRaw = 2;

// The message behind a kind; null: there is none.
const Message* message_of(std::string_view version, std::string_view kind) {
  if (kind == "PartialObjectMetadata") return &kPartialObjectMetadata;
  if (const Message* body = find_body_message(version, kind); body != nullptr) return body;
  const Kind* found = find_kind_by_name(version, kind);
  return found != nullptr && has_protobuf(*found) ? found->message : nullptr;
}

// runtime.Unknown: typeMeta = 1 (apiVersion = 1, kind = 2), raw = 2.
void begin_envelope(ProtobufEncoder& encoder, std::string_view version, std::string_view kind) {
  encoder.add_raw({"k8s\0", 4});
  const size_t type = encoder.open(1);
  encoder.add_bytes(1, version);
  encoder.add_bytes(2, kind);
  encoder.close(type);
}

// Returns what was left out.
std::string_view add_document(ProtobufEncoder& encoder, std::string_view json) {
  const std::string_view version = skim(json, {"apiVersion"});
  const std::string_view kind = skim(json, {"kind"});
  begin_envelope(encoder, version, kind);
  const Message* message = message_of(version, kind);
  if (message == nullptr) return kind.empty() ? "kind" : kind;
  const size_t content = encoder.open(kEnvelopeRaw);
  encoder.add_fields(*message, json);
  encoder.close(content);
  return encoder.omitted();
}

}  // namespace

constinit const Message kPartialObjectMetadata{
    "io.k8s.apimachinery.pkg.apis.meta.v1.PartialObjectMetadata", kPartialFields};

bool has_protobuf(const Kind& kind) {
  return !kind.is_custom && kind.group != "coracle.io";
}

Result<std::string> protobuf_answer(std::string_view json) {
  std::string out;
  ProtobufEncoder encoder(&out);
  if (const std::string_view omitted = add_document(encoder, json); !omitted.empty())
    return fail(Code::kNotAcceptable, join({omitted, " is served as application/json only"}));
  encoder.finish();
  return out;
}

// WatchEvent: type = 1, object = 2 (RawExtension: raw = 1); the length in network byte order.
std::string_view append_protobuf_event(std::string& out,
                                       std::string_view type,
                                       std::string_view json) {
  constexpr size_t kLengthBytes = 4;
  const size_t begin = out.append(kLengthBytes, '\0').size();
  ProtobufEncoder encoder(&out);
  encoder.add_bytes(1, type);
  const size_t object = encoder.open(2);
  const size_t content = encoder.open(1);
  const std::string_view omitted = add_document(encoder, json);
  encoder.close(content);
  encoder.close(object);
  const size_t length = encoder.finish() - begin;
  for (size_t i = 0; i < kLengthBytes; ++i)
    out[begin - 1 - i] = static_cast<char>(length >> (8 * i));
  return omitted;
}

std::string protobuf_list_head(std::string_view version,
                               std::string_view kind,
                               std::string_view metadata_json,
                               uint64_t items_bytes) {
  std::string metadata;
  ProtobufEncoder list(&metadata);
  const size_t opened = list.open(1);
  list.add_fields(kListMeta, metadata_json);
  list.close(opened);
  std::string out;
  ProtobufEncoder envelope(&out);
  begin_envelope(envelope, version, kind);
  envelope.finish();
  put_tag(out, kEnvelopeRaw, Wire::kBytes);
  put_varint(out, list.finish() + items_bytes);
  return out + metadata;
}

}  // namespace coracle::api
