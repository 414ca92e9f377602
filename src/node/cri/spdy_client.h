// SPDX-License-Identifier: GPL-2.0-or-later
// The client's side of SPDY/3.1 framing, as far as Kubernetes' streaming server (moby/spdystream)
// needs it. That server has no flow control, and its headers say nothing, so they are not inflated.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace coracle::node {

class SpdyClientEvents {
 public:
  virtual void on_stream_accepted() = 0;
  virtual void on_stream_data(uint32_t stream, std::string_view bytes) = 0;
  virtual void on_frame_out(std::string frame) = 0;  // the answer to a ping

 protected:
  ~SpdyClientEvents() = default;
};

class SpdyClient {
 public:
  explicit SpdyClient(SpdyClientEvents& events) : events_(events) {}

  // These return frames to send.
  std::string open_stream(uint32_t stream, std::string_view header, std::string_view value);
  static std::string data_frames(uint32_t stream, std::string_view bytes);
  static std::string end_frame(uint32_t stream);

  bool receive(std::string_view bytes);  // false: the server violates the protocol

 private:
  SpdyClientEvents& events_;
  std::string frame_;  // the head of the current frame, and a control frame's payload
  size_t payload_left_ = 0;
  bool has_opened_ = false;
};

}  // namespace coracle::node
