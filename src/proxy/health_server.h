// SPDX-License-Identifier: GPL-2.0-or-later
// What external load balancers ask of kube-proxy, in plain HTTP: /healthz and /livez of the node,
// and at each healthCheckNodePort whether that Service has a ready endpoint here. Answers are
// computed for each request, and nothing is awake while nobody asks.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "budget/pool.h"
#include "port/net.h"
#include "proxy/service_proxy.h"

namespace coracle::proxy {

struct HealthOptions {
  std::string node_name;
  port::Endpoint at;  // of /healthz; port 0: it is not served, and neither is /proxyMode
};

class HealthServer final : api::Feed, port::Alarm {
 public:
  struct Context {
    api::Client& client;
    const ServiceProxy& proxy;
    port::Clock& clock;
    port::Network& network;
    budget::Pool& memory;
  };

  HealthServer(const Context& context, HealthOptions options);
  ~HealthServer();
  HealthServer(const HealthServer&) = delete;
  HealthServer& operator=(const HealthServer&) = delete;

 private:
  class Port;
  class Connection;

  void on_change(const api::Change& change) override;
  void on_alarm(port::Timer& timer) override;
  void take_service(const api::Object& service, bool is_gone);
  void listen();
  void accept(const ServiceName& service, std::unique_ptr<port::Stream> stream);
  std::string answer(const ServiceName& service, std::string_view path) const;
  std::string node_answer(std::string_view path) const;
  std::string service_answer(const ServiceName& service) const;

  Context context_;
  const HealthOptions options_;
  std::map<ServiceName, std::unique_ptr<Port>> ports_;  // without a namespace: the proxy's own
  std::map<uint64_t, std::unique_ptr<Connection>> connections_;
  uint64_t last_connection_ = 0;
  std::unique_ptr<port::Timer> listen_again_;
  std::unique_ptr<port::Timer> expiry_;  // armed while there are connections
};

}  // namespace coracle::proxy
