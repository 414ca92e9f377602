// SPDX-License-Identifier: GPL-2.0-or-later
// An HTTP/1.1 client for the jobs of a port::InterruptibleQueue. Calls block, so neither TLS nor a
// large body costs the event loop anything. It keeps a few connections alive and tunnels through
// proxies; it follows no redirect. Errors of the transport are kUnavailable or kTimeout.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "http/message.h"
#include "http/proxy_settings.h"
#include "http/tls/tls.h"
#include "http/url.h"
#include "port/job_context.h"

namespace coracle::http {

class BlockingConnection;

// The reason of an error's cause: the server has answered a TLS handshake in plain HTTP.
inline constexpr std::string_view kPlainHttpCause = "PlainHttp";

class TlsPolicy {
 public:
  // Called for each handshake, so that CA bundles need not stay in memory.
  virtual Result<TlsClientOptions> tls_options(const Url& url) = 0;

 protected:
  ~TlsPolicy() = default;
};

// A body that need not be in memory. It is read again for each attempt.
class RequestBody {
 public:
  virtual uint64_t size() const = 0;
  virtual Result<> read_at(uint64_t offset, char* out, size_t bytes) = 0;

 protected:
  ~RequestBody() = default;
};

struct ClientRequest {
  std::string_view method = "GET";
  Url url;
  std::vector<Header> headers = {};
  std::string body = {};
  RequestBody* streamed_body = nullptr;  // instead of `body`
  std::optional<Mono> deadline = {};     // also for reading the response
};

struct ResponseHead {
  int status = 0;
  std::vector<Header> headers;
  std::string_view header(std::string_view lower_name) const;  // the first; empty if absent
};

class BlockingClient {
 public:
  // Certificates are checked against `now` plus the time that has passed since.
  BlockingClient(port::JobContext& worker, ProxySettings proxies, TlsPolicy& tls, Wall now);
  ~BlockingClient();
  BlockingClient(const BlockingClient&) = delete;
  BlockingClient& operator=(const BlockingClient&) = delete;

  // The request may be sent twice if a kept connection turns out to be closed.
  Result<ResponseHead> send(const ClientRequest& request);
  // These read the body of the last response.
  Result<size_t> read(char* out, size_t bytes);      // 0: the end
  Result<std::string> read_whole(size_t bytes_max);  // of a small body; no memory is charged

  Wall wall() const { return created_wall_ + (worker_.now() - created_); }

 private:
  struct Kept {
    std::string origin;
    std::unique_ptr<BlockingConnection> connection;
  };
  std::unique_ptr<BlockingConnection> take_kept(const std::string& origin);
  Result<std::unique_ptr<BlockingConnection>> open_socket(const ClientRequest& request,
                                                          const std::optional<Url>& proxy);
  Result<std::unique_ptr<BlockingConnection>> connect(const ClientRequest& request,
                                                      const std::optional<Url>& proxy);

  port::JobContext& worker_;
  ProxySettings proxies_;
  TlsPolicy& tls_;
  Wall created_wall_;
  Mono created_;
  std::vector<Kept> kept_;  // the last one carries the current response
};

}  // namespace coracle::http
