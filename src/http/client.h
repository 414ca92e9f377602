// SPDX-License-Identifier: GPL-2.0-or-later
// HTTPS client over one keep-alive HTTP/1.1 connection: requests one after another, bodies streamed
// as they come (watches). Used by the command line, by remote agents and by the API server, which
// also speaks plain HTTP to Pods.
#pragma once

#include <memory>
#include <string_view>

#include "budget/pool.h"
#include "http/message.h"
#include "http/tls/tls.h"
#include "port/clock.h"
#include "port/net.h"

namespace coracle::http {

class ClientEvents {
 public:
  virtual void on_head(int status, const std::vector<Header>& headers) = 0;
  virtual void on_body(std::string_view bytes) = 0;
  virtual void on_trailers(const std::vector<Header>&) {}  // only with HTTP/2
  virtual void on_end() = 0;                               // the answer is complete
  virtual void on_failed(std::string_view why) = 0;        // instead of on_end; also before on_head
  // The server has not begun to process the request (RFC 9113 8.7).
  virtual void on_stream_refused() { on_failed("the server refused the stream"); }

 protected:
  ~ClientEvents() = default;
};

// Of an upgraded connection, or of an HTTP/2 stream that carries bytes both ways (duplex.h).
class DuplexEvents : public ClientEvents {
 public:
  virtual void on_sent() = 0;  // backlog() fell to 0

 protected:
  ~DuplexEvents() = default;
};

// What happens to an upgraded connection whose server reads nothing for a minute.
enum class IfStalled : uint8_t { kFail, kWait };

// Who pays for a connection and for the answers that it reads. A request fails if that owner's
// share stays used up.
struct ClientCharge {
  budget::Pool& memory;
  budget::Owner owner;
  size_t gathered_bytes_max = 0;  // of a body, if the listener keeps it whole
  bool is_urgent = false;         // The connection itself never waits for memory.
};

class Client final {
 public:
  Client(port::Clock& clock,
         port::Network& network,
         port::Endpoint server,
         std::shared_ptr<const TlsClientContext> tls);  // null: plain HTTP
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  void charge(const ClientCharge& charge);  // before the first request
  // Queued behind the ones in progress. `request.path` and `request.query` are sent as they are.
  void send(const Request& request, ClientEvents& events);
  // POST too may go out again if a kept connection turns out dead: the server can take it twice.
  void repeat_all();
  void pause(bool paused);  // no on_body meanwhile, nor anything else; only while one is answered
  bool has_connected() const;  // in on_failed: whether the server had accepted the connection
  void close();                // drops the connection and all requests, without events

  // Like send(), for a request with an Upgrade header; no other may follow it. After on_head(101),
  // on_body() gets the bytes of the new protocol, and on_failed() says why the connection ended.
  void upgrade(const Request& request, DuplexEvents& events, IfStalled if_stalled);
  void write(std::string_view bytes);  // after the upgrade; it leaves at the end of the turn
  void flush();                        // sends what was written now
  size_t backlog() const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace coracle::http
