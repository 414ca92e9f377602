// SPDX-License-Identifier: GPL-2.0-or-later
// How gRPC puts messages into the body of an HTTP/2 stream, and a status into its headers.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "grpc/status.h"

namespace coracle::grpc {

inline constexpr std::string_view kContentType = "application/grpc";

std::string frame_message(std::string_view message);
std::string encode_status_message(std::string_view text);
std::string decode_status_message(std::string_view text);

// Splits a body into messages. The caller bounds it by taking them as they become whole.
class MessageReader {
 public:
  explicit MessageReader(size_t message_bytes_max) : message_bytes_max_(message_bytes_max) {}
  void add(std::string_view bytes);
  std::optional<std::string> take();  // the first message, if it is whole
  bool empty() const { return buffer_.empty(); }
  bool has_second_message() const;
  const std::optional<Status>& failure() const { return failure_; }  // No message follows it.

 private:
  void check_prefix();

  const size_t message_bytes_max_;
  std::string buffer_;
  std::optional<Status> failure_;
};

}  // namespace coracle::grpc
