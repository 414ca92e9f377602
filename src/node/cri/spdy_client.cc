// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/cri/spdy_client.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"

namespace coracle::node {

namespace {

constexpr size_t kSpdyHeadBytes = 8;
constexpr size_t kSpdyFrameBytesMax = size_t{32} << 10;  // of data that is sent, and control frames
constexpr uint32_t kSynStream = 0x80030001;              // control bit, version and type
constexpr uint32_t kSynReply = 0x80030002;
constexpr uint32_t kSpdyPing = 0x80030006;
constexpr uint32_t kFinFlag = 0x01000000;

std::string big_endian(size_t value) {
  return {static_cast<char>(value >> 24), static_cast<char>(value >> 16),
          static_cast<char>(value >> 8), static_cast<char>(value)};
}

uint32_t read_big_endian(std::string_view bytes) {
  uint32_t value = 0;
  for (const char byte : bytes.substr(0, 4))
    value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

// RFC 1951 3.2.4: bytes that are not compressed. An empty block flushes the reader.
std::string stored_block(std::string_view bytes) {
  const size_t size = bytes.size();
  const std::string head = {'\0', static_cast<char>(size), static_cast<char>(size >> 8),
                            static_cast<char>(~size), static_cast<char>(~size >> 8)};
  return join({head, bytes});
}

}  // namespace

std::string SpdyClient::open_stream(uint32_t stream,
                                    std::string_view header,
                                    std::string_view value) {
  const std::string headers =
      join({big_endian(1), big_endian(header.size()), header, big_endian(value.size()), value});
  const std::string_view zlib_head = std::exchange(has_opened_, true) ? "" : "\x78\x01";
  const std::string unassociated(6, '\0');  // associated stream, priority and slot
  const std::string payload =
      join({big_endian(stream), unassociated, zlib_head, stored_block(headers), stored_block({})});
  return join({big_endian(kSynStream), big_endian(payload.size()), payload});
}

std::string SpdyClient::data_frames(uint32_t stream, std::string_view bytes) {
  std::string frames;
  for (size_t at = 0; at < bytes.size(); at += kSpdyFrameBytesMax) {
    const std::string_view part = bytes.substr(at, kSpdyFrameBytesMax);
    frames.append(big_endian(stream)).append(big_endian(part.size())).append(part);
  }
  return frames;
}

std::string SpdyClient::end_frame(uint32_t stream) {
  return big_endian(stream) + big_endian(kFinFlag);
}

bool SpdyClient::receive(std::string_view bytes) {
  const auto take = [&bytes](size_t count) {
    const std::string_view part = bytes.substr(0, count);
    bytes.remove_prefix(part.size());
    return part;
  };
  while (!bytes.empty()) {
    if (frame_.size() < kSpdyHeadBytes) {
      frame_ += take(kSpdyHeadBytes - frame_.size());
      if (frame_.size() < kSpdyHeadBytes) break;
      payload_left_ = read_big_endian(std::string_view(frame_).substr(4)) & 0xffffff;
    }
    const uint32_t kind = read_big_endian(frame_);  // of a data frame: its stream
    const bool is_control = (kind >> 31) != 0;
    if (is_control && payload_left_ > kSpdyFrameBytesMax) return false;
    const std::string_view part = take(payload_left_);
    payload_left_ -= part.size();
    if (is_control) frame_ += part;
    if (!is_control && !part.empty()) events_.on_stream_data(kind, part);
    if (payload_left_ > 0) break;
    if (kind == kSynReply) events_.on_stream_accepted();
    if (kind == kSpdyPing) events_.on_frame_out(frame_);
    frame_.clear();
  }
  return true;
}

}  // namespace coracle::node
