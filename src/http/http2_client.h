// SPDX-License-Identifier: GPL-2.0-or-later
// The client side of one HTTP/2 connection, without I/O: requests and received bytes go in, events
// and bytes to send come out. Channel runs it over TLS, and gRPC over a plain socket.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/callback.h"
#include "base/result.h"
#include "http/client.h"

namespace coracle::http {

// Events come only from receive(), next_output(), report_sent() and fail_all(). They may send and
// cancel requests, but must neither call those four nor destroy this object.
class Http2Client final {
 public:
  // Of a response's header and trailer together. A larger one fails its request.
  static constexpr size_t kHeaderBytesMax = 64 * 1024;

  // `on_cancel` is called when the handle of a request has cancelled it, which leaves output.
  Http2Client(std::string scheme, std::string authority, Callback<> on_cancel = {});
  ~Http2Client();
  Http2Client(const Http2Client&) = delete;
  Http2Client& operator=(const Http2Client&) = delete;

  bool accepts_requests() const;  // until a GOAWAY
  Handle send(Request request, ClientEvents& events);
  Handle open_duplex(const std::vector<Header>& headers, DuplexEvents& events);  // see duplex.h
  void write(const DuplexEvents& events, std::string_view bytes);
  size_t backlog(const DuplexEvents& events) const;
  bool awaits_response() const;
  void ping();

  Result<> receive(std::string_view bytes);
  Result<std::string_view> next_output();  // valid until the next call; empty: there is none
  void report_sent();                      // to each duplex stream whose backlog has fallen to 0
  bool has_ended() const;
  void fail_all(std::string_view why);  // when the connection is lost

 private:
  struct Stream;
  struct Session;
  Stream* stream_of(const ClientEvents& events) const;

  const std::string scheme_;
  const std::string authority_;
  const std::unique_ptr<Session> session_;
};

}  // namespace coracle::http
