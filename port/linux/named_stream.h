// SPDX-License-Identifier: GPL-2.0-or-later
// A TCP connection to a host name. All addresses of the name are tried, each a moment after the one
// before it, and the first that accepts is used (RFC 8305).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "port/clock.h"
#include "port/linux/resolver.h"
#include "port/net.h"

namespace coracle::port_linux {

class NamedStream final : public port::Stream, public Resolver::Asker, port::Alarm {
 public:
  // `network` is asked only for numeric addresses.
  NamedStream(port::Network& network,
              port::Clock& clock,
              port::Endpoint to,
              port::StreamEvents& events);
  ~NamedStream() override;
  void fail_later(std::string why);

  void listen_to(port::StreamEvents& events) override;
  void send(std::string bytes) override;
  size_t queued() const override { return stream_ ? stream_->queued() : 0; }
  void pause_reading(bool paused) override;
  void end_sending() override;
  void finish() override;
  port::Endpoint peer() const override { return stream_ ? stream_->peer() : to_; }

 private:
  class Candidate;
  void on_resolved(const Result<Addresses>& addresses) override;
  void on_alarm(port::Timer&) override { try_next(); }
  void try_next();
  void on_connected(Candidate& candidate);
  void on_failed(Candidate& candidate, std::string_view why);

  port::Network& network_;
  port::Clock& clock_;
  const port::Endpoint to_;
  port::StreamEvents* events_;
  std::unique_ptr<port::Timer> timer_;
  Addresses untried_;
  std::vector<std::unique_ptr<Candidate>> candidates_;
  std::unique_ptr<port::Stream> stream_;  // once connected
  std::string why_;                       // of the last failure
  std::string early_;                     // What was sent before the connection.
  bool is_paused_ = false;
  bool is_half_closed_ = false;
  bool is_finishing_ = false;
};

}  // namespace coracle::port_linux
