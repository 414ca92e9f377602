// SPDX-License-Identifier: GPL-2.0-or-later
// Joins a stream that the other end of a tunnel opened to its target. Each side is paused while the
// other has bytes queued. The Multiplexer owns it, and it removes itself when both sides are
// closed.
#pragma once

#include <memory>

#include "streams/tunnel/tunnel_stream.h"

namespace coracle::streams {

class Splice final : port::Alarm {
 public:
  Splice(Multiplexer& multiplexer, uint32_t id, std::unique_ptr<TunnelStream> stream);
  Splice(const Splice&) = delete;
  Splice& operator=(const Splice&) = delete;

  bool dial(TunnelDialer& dialer, const TunnelTarget& target);  // false: the stream was closed

 private:
  struct Side final : port::StreamEvents {
    Side(Splice& owner, Side* opposite) : splice(owner), other(opposite) {}
    void on_connected() override;
    void on_bytes(std::string_view bytes) override;
    void on_drained() override { other->stream->pause_reading(false); }
    void on_closed(std::string_view why) override { splice.on_closed(*this, why); }

    Splice& splice;
    Side* other;
    port::Stream* stream = nullptr;
    bool is_closed = false;
  };
  void on_closed(Side& side, std::string_view why);
  void on_alarm(port::Timer&) override { remove(); }
  void remove();

  Multiplexer& multiplexer_;
  const uint32_t id_;
  Side inner_{*this, &outer_};
  Side outer_{*this, &inner_};
  std::unique_ptr<TunnelStream> tunneled_;
  std::unique_ptr<port::Stream> target_;
  std::unique_ptr<port::Timer> linger_;
  bool is_connected_ = false;
};

}  // namespace coracle::streams
