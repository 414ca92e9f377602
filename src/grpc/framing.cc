// SPDX-License-Identifier: GPL-2.0-or-later
#include "grpc/framing.h"

#include "base/bytes.h"

namespace coracle::grpc {

namespace {

constexpr size_t kPrefixBytes = 5;  // a compression flag, and the length in network order

size_t message_length(std::string_view framed) {
  size_t length = 0;
  for (size_t i = 1; i < kPrefixBytes; ++i)
    length = length << 8 | static_cast<uint8_t>(framed[i]);
  return length;
}

}  // namespace

std::string frame_message(std::string_view message) {
  std::string out(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8)
    out += static_cast<char>(message.size() >> shift);
  return out.append(message);
}

std::string encode_status_message(std::string_view text) {
  std::string out;
  for (const char& c : text) {
    if (c > ' ' && c <= '~' && c != '%')
      out += c;
    else
      out.append("%").append(hex({&c, 1}));
  }
  return out;
}

// The protocol asks that a malformed escape be kept as it is.
std::string decode_status_message(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const std::optional<std::string> byte = text[i] == '%' && i + 2 < text.size()
                                                ? from_hex(lower_case(text.substr(i + 1, 2)))
                                                : std::nullopt;
    out += byte ? (*byte)[0] : text[i];
    if (byte) i += 2;
  }
  return out;
}

void MessageReader::add(std::string_view bytes) {
  if (failure_) return;
  buffer_ += bytes;
  check_prefix();
}

void MessageReader::check_prefix() {
  if (buffer_.size() < kPrefixBytes) return;
  const size_t length = message_length(buffer_);
  if (length > message_bytes_max_) {
    failure_ = {StatusCode::kResourceExhausted,
                join({"received message larger than max (", std::to_string(length), " vs. ",
                      std::to_string(message_bytes_max_), ")"})};
  } else if (buffer_[0] != 0) {
    failure_ = {StatusCode::kInternal, "received a compressed message, which was not negotiated"};
  }
  if (failure_) std::string().swap(buffer_);
}

std::optional<std::string> MessageReader::take() {
  if (buffer_.size() < kPrefixBytes) return std::nullopt;
  const size_t length = message_length(buffer_);
  if (buffer_.size() - kPrefixBytes < length) return std::nullopt;
  std::string message = buffer_.substr(kPrefixBytes, length);
  buffer_.substr(kPrefixBytes + length).swap(buffer_);
  check_prefix();
  return message;
}

bool MessageReader::has_second_message() const {
  return buffer_.size() > kPrefixBytes && buffer_.size() - kPrefixBytes > message_length(buffer_);
}

}  // namespace coracle::grpc
