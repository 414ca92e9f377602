// SPDX-License-Identifier: GPL-2.0-or-later
// The administrator's HTTP/2 connections, one to each server. No request is ever sent twice.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "http/channel.h"
#include "port/sim/world.h"

namespace coracle::sim {

inline constexpr size_t kServers = 3;
inline constexpr uint16_t kHttpsPort = 6443;

struct Reply {
  size_t server = 0;
  int status = 0;  // 0: the connection was lost
  std::string body;
  bool ok() const { return status / 100 == 2; }
  bool is_unavailable() const {
    return status == 0 || status == 429 || status == 503 || status == 504;
  }
  std::string text() const { return std::to_string(status) + " " + body.substr(0, 300); }
};

class Receiver {
 public:
  virtual void on_reply(const Reply& reply) = 0;
  virtual void on_partial(Reply& /*so_far*/) {}  // may take bytes out of the body

 protected:
  ~Receiver() = default;
};

// The content type follows from the method and the body.
http::Request api_request(std::string_view method, const std::string& path, std::string body = {});

class ApiClient final : port::Alarm {
 public:
  ApiClient(port_sim::Machine& machine,
            std::vector<std::string> servers,
            std::shared_ptr<const http::TlsClientContext> tls);
  ~ApiClient();

  void send(size_t server, http::Request request, Receiver& receiver);  // replies later
  void forget(Receiver& receiver);

 private:
  struct Call;
  struct Connection;
  void on_alarm(port::Timer& timer) override;
  void dispatch(Call& call);
  void schedule() { timer_->arm(machine_.clock().now()); }

  port_sim::Machine& machine_;
  const std::vector<std::string> servers_;
  const std::shared_ptr<const http::TlsClientContext> tls_;
  std::unique_ptr<port::Timer> timer_;
  std::list<Call> calls_;
  std::vector<std::unique_ptr<Connection>> connections_;  // by server; last: they point to calls
};

}  // namespace coracle::sim
