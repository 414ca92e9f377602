// SPDX-License-Identifier: GPL-2.0-or-later
// One connection of a Multiplexer. Its events come at the end of a turn, one at a time, so that a
// listener may destroy it from inside any of them.
#pragma once

#include <optional>
#include <string>

#include "streams/tunnel/multiplexer.h"

namespace coracle::streams {

inline constexpr size_t kTunnelFrameBytesMax = 16 * 1024;

class TunnelStream final : public port::Stream, port::TurnEnd {
 public:
  TunnelStream(Multiplexer& multiplexer, uint32_t id, port::Endpoint peer);
  ~TunnelStream() override;

  void listen_to(port::StreamEvents& events) override;
  void send(std::string bytes) override;
  size_t queued() const override { return output_.size() - sent_; }
  void pause_reading(bool paused) override;
  void finish() override;
  port::Endpoint peer() const override { return peer_; }

  void confirm();                    // at the dialing end: the target was reached
  void close(std::string_view why);  // at once; the other end's listener hears `why`

  // For the Multiplexer.
  bool take_frame(TunnelFrame type, std::string_view payload);  // false: a protocol error
  bool send_frame();                                            // false: it cannot send now
  void detach(std::string_view why);

 private:
  void leave_rest_to_multiplexer();
  void flush();
  bool has_event() const;
  void schedule();
  void on_turn_end() override;

  port::Clock& clock_;
  Multiplexer* multiplexer_;  // null once closed
  const uint32_t id_;
  const port::Endpoint peer_;
  port::StreamEvents* events_ = nullptr;
  std::string input_;
  std::string output_;
  size_t sent_ = 0;                     // of output_
  size_t credit_ = kTunnelWindowBytes;  // what may still be sent
  size_t consumed_ = 0;                 // delivered, and not yet given back as credit
  std::optional<std::string> closed_;   // to be reported
  bool is_open_ = false;
  bool reports_connected_ = false;
  bool had_backlog_ = false;
  bool paused_ = false;
  bool finishing_ = false;
};

}  // namespace coracle::streams
