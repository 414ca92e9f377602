// SPDX-License-Identifier: GPL-2.0-or-later
#include "grpc/proto.h"

#include <optional>

#include "api/protobuf/wire.h"

namespace coracle::grpc {

namespace {

// If a field that is not repeated occurs several times, the last one counts.
std::optional<api::WireField> last_field(std::string_view bytes, uint32_t number) {
  std::optional<api::WireField> found;
  api::WireReader reader(bytes);
  for (api::WireField field; reader.next(field); field = {}) {
    if (field.number == number) found = field;
  }
  return found;
}

}  // namespace

Writer& Writer::text(uint32_t field, std::string_view value) {
  return value.empty() ? *this : item(field, value);
}

Writer& Writer::number(uint32_t field, int64_t value) {
  if (value != 0) api::put_number(bytes_, field, value);
  return *this;
}

Writer& Writer::item(uint32_t field, std::string_view value) {
  api::put_bytes(bytes_, field, value);
  return *this;
}

Writer& Writer::entry(uint32_t field, std::string_view key, std::string_view value) {
  return message(field, Writer().item(1, key).item(2, value));
}

Writer& Writer::packed(uint32_t field, const std::vector<int64_t>& values) {
  std::string list;
  for (const int64_t value : values)
    api::put_varint(list, static_cast<uint64_t>(value));
  return text(field, list);
}

bool Message::is_valid() const {
  api::WireReader reader(bytes_);
  for (api::WireField field; reader.next(field);) {
  }
  return !reader.failed();
}

bool Message::has(uint32_t field) const {
  return last_field(bytes_, field).has_value();
}

std::string_view Message::text(uint32_t field) const {
  return last_field(bytes_, field).value_or(api::WireField{}).bytes;
}

int64_t Message::number(uint32_t field) const {
  const api::WireField found = last_field(bytes_, field).value_or(api::WireField{});
  return found.wire == api::Wire::kBytes ? 0 : static_cast<int64_t>(found.value);
}

std::vector<std::string_view> Message::texts(uint32_t field) const {
  std::vector<std::string_view> found;
  api::WireReader reader(bytes_);
  for (api::WireField each; reader.next(each);) {
    if (each.number == field && each.wire == api::Wire::kBytes) found.push_back(each.bytes);
  }
  return found;
}

std::vector<Message> Message::messages(uint32_t field) const {
  const std::vector<std::string_view> found = texts(field);
  return {found.begin(), found.end()};
}

std::vector<std::pair<std::string_view, std::string_view>> Message::entries(uint32_t field) const {
  std::vector<std::pair<std::string_view, std::string_view>> found;
  for (const Message& entry : messages(field))
    found.emplace_back(entry.text(1), entry.text(2));
  return found;
}

std::string_view Message::lookup(uint32_t field, std::string_view key) const {
  std::string_view value;
  for (const Message& entry : messages(field)) {
    if (entry.text(1) == key) value = entry.text(2);
  }
  return value;
}

}  // namespace coracle::grpc
