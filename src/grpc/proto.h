// SPDX-License-Identifier: GPL-2.0-or-later
// Protobuf messages without generated code: the caller knows the field numbers.
//
//   Writer request;
//   request.text(1, name).message(2, Writer().number(1, 5)).entry(3, "key", "value");
//   const Message reply(bytes);
//   for (const Message& device : reply.messages(1)) use(device.text(1));
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coracle::grpc {

class Writer {
 public:
  // As in proto3, these three omit an empty text, 0 and false.
  Writer& text(uint32_t field, std::string_view value);
  Writer& number(uint32_t field, int64_t value);  // any varint type except sint32 and sint64
  Writer& flag(uint32_t field, bool value) { return number(field, value ? 1 : 0); }
  // These are always written. Call them once for each element of a repeated field or a map.
  Writer& item(uint32_t field, std::string_view value);
  Writer& message(uint32_t field, const Writer& value) { return item(field, value.bytes_); }
  Writer& entry(uint32_t field, std::string_view key, std::string_view value);
  Writer& packed(uint32_t field, const std::vector<int64_t>& values);

  const std::string& bytes() const { return bytes_; }

 private:
  std::string bytes_;
};

// A view of encoded bytes, which must outlive it and all that it returns. Each call scans them.
// An absent field reads as empty or 0, and so does everything behind a malformed one.
class Message {
 public:
  Message() = default;
  explicit Message(std::string_view bytes) : bytes_(bytes) {}

  bool is_valid() const;  // nested messages are not checked
  bool has(uint32_t field) const;
  std::string_view text(uint32_t field) const;
  int64_t number(uint32_t field) const;
  bool flag(uint32_t field) const { return number(field) != 0; }
  Message message(uint32_t field) const { return Message(text(field)); }
  std::vector<std::string_view> texts(uint32_t field) const;
  std::vector<Message> messages(uint32_t field) const;
  // Of a map<string, string>.
  std::vector<std::pair<std::string_view, std::string_view>> entries(uint32_t field) const;
  std::string_view lookup(uint32_t field, std::string_view key) const;

  std::string_view bytes() const { return bytes_; }

 private:
  std::string_view bytes_;
};

}  // namespace coracle::grpc
