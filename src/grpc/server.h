// SPDX-License-Identifier: GPL-2.0-or-later
// A gRPC server without TLS or authentication, for unary calls that are answered at once.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "grpc/proto.h"
#include "grpc/status.h"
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

class Server final : port::Acceptor {
 public:
  static constexpr size_t kConnectionsMax = 64;  // one more closes the oldest
  static constexpr size_t kRequestBytesMax = size_t{64} << 10;

  explicit Server(Handler& handler);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Takes the place of an earlier listener. The socket file has mode 0600.
  Result<> listen_local(port::Network& network, const std::string& path);
  Result<port::Endpoint> listen(port::Network& network, const port::Endpoint& at);

 private:
  class Connection;
  void on_accept(std::unique_ptr<port::Stream> stream) override;

  Handler& handler_;
  std::unique_ptr<port::Listener> listener_;
  std::vector<std::unique_ptr<Connection>> connections_;
};

}  // namespace coracle::grpc
