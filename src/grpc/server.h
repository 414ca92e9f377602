// SPDX-License-Identifier: GPL-2.0-or-later
// A gRPC server on a Unix socket, for unary calls that are answered at once.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "grpc/proto.h"
#include "grpc/status.h"
#include "http/server.h"
#include "port/net.h"

namespace coracle::grpc {

class Handler {
 public:
  // `method` is "/pkg.Service/Method"; return kUnimplemented for an unknown one. `reply` is sent if
  // the status is OK. The handler must not destroy the server.
  virtual Status on_call(std::string_view method, Message request, Writer& reply) = 0;

 protected:
  ~Handler() = default;
};

class Server final : port::Acceptor, http::Site {
 public:
  static constexpr size_t kRequestBytesMax = size_t{64} << 10;

  // Connections and requests are charged to `owner`.
  Server(port::Clock& clock, budget::Budget& budget, budget::Owner owner, Handler& handler)
      : owner_(std::move(owner)),
        handler_(handler),
        http_(clock, budget, *this) {}

  // Takes the place of an earlier listener. The socket file has mode 0600.
  Result<> listen_local(port::Network& network, const std::string& path);

 private:
  void on_accept(std::unique_ptr<port::Stream> stream) override;
  void on_request(http::Request&& request, http::Response& response) override;
  void on_drained(http::Response&) override {}
  void on_gone(http::Response&) override {}
  Status handle(const http::Request& request, Writer& reply);

  const budget::Owner owner_;
  Handler& handler_;
  http::Server http_;
  std::unique_ptr<port::Listener> listener_;
};

}  // namespace coracle::grpc
