// SPDX-License-Identifier: GPL-2.0-or-later
// Finds out whether a server of this cluster answers at an address. It sends no request.
#pragma once

#include <memory>

#include "base/callback.h"
#include "http/channel.h"

namespace coracle::client {

class ServerProbe final : http::ChannelEvents, port::Alarm {
 public:
  // `done` learns whether the server has answered, and must destroy the probe.
  ServerProbe(port::Clock& clock,
              port::Network& network,
              const port::Endpoint& server,
              std::shared_ptr<const http::TlsClientContext> tls,
              Callback<bool> done)
      : clock_(clock),
        done_(std::move(done)),
        timer_(clock.timer(*this)),
        channel_(clock, network, server, std::move(tls), *this) {}

 private:
  void on_channel_open() override { timer_->arm(clock_.now()); }
  void on_channel_closed(std::string_view) override { timer_->arm(clock_.now()); }
  void on_alarm(port::Timer&) override { done_(channel_.open()); }

  port::Clock& clock_;
  Callback<bool> done_;
  std::unique_ptr<port::Timer> timer_;  // A channel cannot be destroyed inside its events.
  http::Channel channel_;
};

}  // namespace coracle::client
