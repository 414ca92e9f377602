// SPDX-License-Identifier: GPL-2.0-or-later
// HTTPS client over one HTTP/2 connection: any number of requests at once, answers streamed as they
// come. Connects when it is made; a lost connection is told once and the Channel is of no more use.
// Used by remote agents, whose watches and writes all share one connection to a server.
#pragma once

#include <memory>
#include <string_view>

#include "base/handle.h"
#include "http/client.h"
#include "http/tls/tls_failure.h"

namespace coracle::http {

class ChannelEvents {
 public:
  virtual void on_channel_open() = 0;
  // Once; every request in progress has failed before. The Channel must not be destroyed from
  // inside this or any other event.
  virtual void on_channel_closed(std::string_view why) = 0;

 protected:
  ~ChannelEvents() = default;
};

class Channel final {
 public:
  Channel(port::Clock& clock,
          port::Network& network,
          port::Endpoint server,
          std::shared_ptr<const TlsClientContext> tls,  // offers h2
          ChannelEvents& events);
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  void mark(Header header) { mark_ = std::move(header); }  // every request gets it
  // Only while open. Events come later, never from inside. Cancelling resets the stream.
  Handle send(Request request, ClientEvents& events);
  Handle open_duplex(DuplexEvents& events);  // like send()
  void write(const DuplexEvents& events, std::string_view bytes);
  size_t backlog(const DuplexEvents& events) const;
  void ping_after(Duration quiet);  // without any answer outstanding; 8 s unless set
  bool open() const;
  TlsFailure tls_failure() const;    // once it has closed
  port::Endpoint peer() const;       // while open: the address that the server's name has led to
  void close(std::string_view why);  // as if it had been lost; not from inside an event

 private:
  class State;
  Header mark_;
  std::unique_ptr<State> state_;
};

}  // namespace coracle::http
