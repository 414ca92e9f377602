// SPDX-License-Identifier: GPL-2.0-or-later
// HTTPS server: accepts streams, TLS, HTTP/1.1 and HTTP/2, hands whole requests to a Site and sends
// answers. Bounds and timeouts are those of base/limits.h; memory is charged to the budget.
// Malformed input is answered here (400, 413, 414, 431, 501) and never reaches the Site.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "budget/owner.h"
#include "http/message.h"
#include "http/tls/tls.h"
#include "port/clock.h"
#include "port/net.h"

namespace coracle::budget {
struct Budget;
}

namespace coracle::http {

class Site;

// Takes what a client sends over a connection that no longer speaks HTTP.
class Upgraded {
 public:
  virtual void on_bytes(std::string_view bytes) = 0;

 protected:
  ~Upgraded() = default;
};

// One answer in progress. Valid from on_request until finish() returns or on_gone() is called.
class Response {
 public:
  // Sends the head at once (a watch's client blocks until it sees it). Without a content-length
  // header the body is chunked on HTTP/1.1. date, x-content-type-options: nosniff and the
  // connection header are added.
  virtual void start(int status, std::span<const Header> headers) = 0;
  virtual void write(
      std::string_view bytes) = 0;            // body; leaves with the end of the turn at the latest
  virtual void add_trailer(const Header&) {}  // Only HTTP/2 sends it.
  virtual void finish() = 0;                  // the Response is gone after this
  // Instead of finish(), for a body that is incomplete: the client sees a transport error.
  virtual void abort() { finish(); }
  // On HTTP/1.1, keeps a client that reads nothing for a minute. It is only for trusted ones.
  virtual void wait_for_slow_reader() {}
  // On HTTP/2, closes the whole connection once the client has sent nothing for so long.
  virtual void limit_silence(Duration) {}
  virtual bool is_started() const { return true; }  // by start() or upgrade(); finish() needs it
  virtual size_t backlog() const = 0;  // body bytes accepted and not yet sent; stay below
                                       // limits::kSendBufferBytesMax and wait for on_drained
  void answer(int status,
              std::string_view content_type,
              std::string_view body,
              std::span<const Header> more = {});
  // An answer of http's own, in the Site's words.
  void answer_refusal(Site& site, int status, std::string_view why);
  // 101 Switching Protocols, with `headers` ("upgrade" and "connection" among them). From now on
  // write() sends bytes as they are, `to` is handed those of the client, finish() closes. False:
  // this version of HTTP cannot.
  virtual bool upgrade(std::span<const Header> /*headers*/, Upgraded& /*to*/) { return false; }
  virtual void pause(bool /*paused*/) {}  // of an upgraded one: nothing more is handed over
  // The client has authenticated: the request, and a connection that had no owner, are charged to
  // `owner` from now on. An error is to be answered; it says that the owner's share is used up.
  virtual Result<> vouch(const budget::Owner& /*owner*/) { return {}; }
  // Reserves what the Site is about to allocate for the answer, beside the backlog and instead of
  // what it held before. False: on_drained() follows once it is reserved. If that takes too long
  // for an answer that has not started, the client gets 429 and the Site on_gone().
  virtual bool reserve(size_t /*bytes*/) { return true; }
  virtual void hold(size_t /*bytes*/) {}  // The same without waiting, for what exists already.
  virtual void release_head() {}          // The Site has freed the request's target and headers.

  void* context = nullptr;  // the Site's own; never touched by http

 protected:
  ~Response() = default;
};

class Site {
 public:
  virtual void on_request(Request&& request, Response& response) = 0;
  virtual void on_drained(
      Response& response) = 0;  // backlog() fell to 0 after it was above the bound
  virtual void on_gone(
      Response& response) = 0;  // the client left, or the connection broke, before finish()
  // Who has sent this head, if that is known at once. It is asked about a client certificate
  // after the handshake, and before a large body is read from a connection without an owner.
  virtual std::optional<budget::Owner> identify(const Request& head);
  // The JSON body of an answer that http gives by itself; empty: plain text.
  virtual std::string refusal(int /*status*/, std::string_view /*why*/) { return {}; }

 protected:
  ~Site() = default;
};

class Server final {
 public:
  Server(port::Clock& clock, budget::Budget& budget, Site& site);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // tls may be replaced later (certificate rotation): new connections use the new one.
  // Connections of clients whose CA is no longer trusted are closed.
  void use_tls(std::shared_ptr<const TlsServerContext> tls);
  Result<> listen(port::Network& network, const port::Endpoint& at);
  port::Endpoint local() const;
  // Serves a connection that the caller has accepted at `local_port`, without TLS. This is for
  // health checks: it gets one request of at most 4 KiB, and 5 seconds. Of 32 such connections, the
  // oldest of the busiest address gives way to a new one.
  void serve_plain(std::unique_ptr<port::Stream> stream, uint16_t local_port);
  // Serves HTTP/1.1 without TLS on a connection that the caller has accepted on loopback. It has
  // the limits of a TLS connection, and is a stranger until Response::vouch().
  void serve_loopback(std::unique_ptr<port::Stream> stream);
  // Serves HTTP/2 without TLS on an accepted connection of a Unix socket, whose permissions have
  // authenticated the client as `owner`. Of 64 such connections, the oldest gives way to a new one.
  void serve_local(std::unique_ptr<port::Stream> stream, const budget::Owner& owner);
  // No new connections; idle ones close; answers in progress may finish.
  void stop_accepting();
  size_t connections() const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace coracle::http
