// SPDX-License-Identifier: GPL-2.0-or-later
// The client's end of a tunnel: a Multiplexer on one duplex stream of an HTTP/2 connection.
#pragma once

#include <string>

#include "base/callback.h"
#include "http/channel.h"
#include "streams/tunnel/multiplexer.h"

namespace coracle::nodeapi {

class TunnelClient final : http::DuplexEvents, streams::TunnelTransport {
 public:
  // `on_closed` is called once, and must not destroy the client.
  TunnelClient(port::Clock& clock, streams::TunnelDialer* dialer, Callback<> on_closed)
      : on_closed_(std::move(on_closed)),
        multiplexer_(clock, *this, dialer) {}
  TunnelClient(const TunnelClient&) = delete;
  TunnelClient& operator=(const TunnelClient&) = delete;

  void start(http::Channel& channel);  // streams may be opened before
  streams::Multiplexer& multiplexer() { return multiplexer_; }

 private:
  void on_head(int status, const std::vector<http::Header>&) override { status_ = status; }
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(std::string_view why) override { end(why); }
  void on_sent() override { multiplexer_.on_drained(); }
  void write(std::string_view bytes) override;
  size_t backlog() const override;
  void on_broken(std::string_view why) override { end(why); }
  void end(std::string_view why);

  Callback<> on_closed_;
  http::Channel* channel_ = nullptr;
  std::string early_;  // written before start()
  int status_ = 0;
  streams::Multiplexer multiplexer_;
  Handle stream_;
};

}  // namespace coracle::nodeapi
