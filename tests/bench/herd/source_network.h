// SPDX-License-Identifier: GPL-2.0-or-later
// A Network whose connections come from one IPv4 address of this host, so that servers see each
// simulated agent at an address of its own.
#pragma once

#include <string>

#include "port/net.h"

namespace coracle::bench {

class SourceNetwork final : public port::Network {
 public:
  // With an empty `source`, the kernel chooses.
  SourceNetwork(port::Network& network, std::string source)
      : network_(network),
        source_(std::move(source)) {}

  std::unique_ptr<port::Stream> connect(const port::Endpoint& to,
                                        port::StreamEvents& events) override;
  Result<std::unique_ptr<port::Listener>> listen(const port::Endpoint& at,
                                                 port::Acceptor& acceptor) override {
    return network_.listen(at, acceptor);
  }
  Result<std::unique_ptr<port::Listener>> listen_local(const std::string& path,
                                                       port::Acceptor& acceptor) override {
    return network_.listen_local(path, acceptor);
  }
  std::unique_ptr<port::Stream> connect_local(const std::string& path,
                                              port::StreamEvents& events) override {
    return network_.connect_local(path, events);
  }

 private:
  port::Network& network_;
  const std::string source_;
};

}  // namespace coracle::bench
