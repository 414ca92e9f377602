// SPDX-License-Identifier: GPL-2.0-or-later
// One HTTP/1.1 connection of a BlockingClient: a request, then the response head, then its body.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string_view>

#include "http/response_parser.h"
#include "http/tls/tls_session.h"
#include "port/job_context.h"

namespace coracle::http {

// A connection fails with kTimeout when the peer neither sends nor takes anything for this long.
inline constexpr Duration kStalledAfter = seconds(30);

class RequestBody;

class BlockingConnection {
 public:
  BlockingConnection(port::JobContext& worker, std::unique_ptr<port::Socket> socket)
      : worker_(worker),
        socket_(std::move(socket)) {}

  void set_deadline(std::optional<Mono> deadline) { deadline_ = deadline; }
  Result<> start_tls(std::unique_ptr<TlsSession> session);
  const TlsSession& tls() const { return *tls_; }  // after start_tls()
  // Sends the request and reads the head of the response.
  Result<> exchange(std::string_view request, bool head_only, RequestBody* body = nullptr);
  Result<size_t> read_body(char* out, size_t bytes);  // 0: the body is complete

  const ResponseParser& response() const { return parser_; }
  // The last response was read to its end, not long ago, and the server keeps the connection.
  bool is_reusable() const;

 private:
  Result<Duration> next_timeout() const;
  Result<> send(std::string_view bytes);
  Result<bool> receive_records();
  Result<bool> fill();  // false: the peer has closed the connection
  Result<ResponseParser::Step> next_step();

  port::JobContext& worker_;
  std::unique_ptr<port::Socket> socket_;
  std::unique_ptr<TlsSession> tls_;
  ResponseParser parser_;
  std::string_view unparsed_;  // in plain_
  std::string_view body_;      // in plain_
  std::optional<Mono> deadline_;
  Duration upload_time_;  // that buffers on the path may need to pass the request on
  bool is_send_broken_ = false;
  bool complete_ = false;
  Mono completed_at_;
  std::array<char, 16 * 1024> plain_;
  std::array<char, 32 * 1024> records_;
};

}  // namespace coracle::http
