// SPDX-License-Identifier: GPL-2.0-or-later
// What external load balancers ask of kube-proxy, in plain HTTP: /healthz and /livez of the node,
// and at each healthCheckNodePort whether that Service has a ready endpoint here. Answers are
// computed for each request, and nothing is awake while nobody asks.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "http/server.h"
#include "network/node/proxy/service_proxy.h"
#include "port/net.h"

namespace coracle::proxy {

struct HealthOptions {
  std::string node_name;
  port::Endpoint at;  // of /healthz; port 0: it is not served, and neither is /proxyMode
};

class HealthServer final : http::Site, port::Alarm {
 public:
  struct Context {
    api::Client& client;
    const ServiceProxy& proxy;
    port::Clock& clock;
    port::Network& network;
    budget::Budget& budget;
  };

  HealthServer(const Context& context, HealthOptions options);
  ~HealthServer();
  HealthServer(const HealthServer&) = delete;
  HealthServer& operator=(const HealthServer&) = delete;

 private:
  class Port;

  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;
  void take_service(const api::Object& service, bool is_gone);
  void listen();
  void on_request(http::Request&& request, http::Response& response) override;
  void on_drained(http::Response&) override {}
  void on_gone(http::Response&) override {}
  void answer_for_node(std::string_view path, http::Response& response) const;
  void answer_for_service(const ServiceName& service, http::Response& response) const;

  Context context_;
  const HealthOptions options_;
  http::Server server_;
  std::map<ServiceName, std::unique_ptr<Port>> ports_;  // without a namespace: the proxy's own
  std::unique_ptr<port::Timer> listen_again_;
  Handle subscription_;
};

}  // namespace coracle::proxy
