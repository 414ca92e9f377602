// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "base/ip.h"
#include "port/jobs.h"
#include "port/linux/clock.h"
#include "port/linux/loop.h"
#include "port/linux/resolver.h"
#include "port/net.h"

namespace coracle::port_linux {

// connect() also takes the name of a host.
class LoopNetwork : public port::Network {
 public:
  LoopNetwork(Loop& loop, port::JobQueues& queues) : loop_(loop), clock_(loop), resolver_(queues) {}
  Result<std::unique_ptr<port::Listener>> listen(const port::Endpoint& at,
                                                 port::Acceptor& acceptor) override;
  std::unique_ptr<port::Stream> connect(const port::Endpoint& to,
                                        port::StreamEvents& events) override;
  Result<std::unique_ptr<port::Listener>> listen_local(const std::string& path,
                                                       port::Acceptor& acceptor) override;
  std::unique_ptr<port::Stream> connect_local(const std::string& path,
                                              port::StreamEvents& events) override;

  void prefer_source(std::string_view address) override;

 private:
  Loop& loop_;
  LoopClock clock_;
  Resolver resolver_;
  std::optional<Ip> preferred_source_;
};

}  // namespace coracle::port_linux
