// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/proxy/health_server.h"

#include <set>

#include "api/ports.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/search.h"

namespace coracle::proxy {
namespace {

constexpr Duration kHealthListenAgain = seconds(30);
constexpr std::string_view kHealthContentType = "application/json";
constexpr std::string_view kStatusPortName = "status";

int health_status(bool is_healthy) {
  return is_healthy ? 200 : 503;
}

}  // namespace

class HealthServer::Port final : public port::Acceptor {
 public:
  Port(http::Server& server, port::Endpoint endpoint) : at(std::move(endpoint)), server_(server) {}
  const port::Endpoint at;
  std::unique_ptr<port::Listener> listener;
  bool has_failed = false;

 private:
  void on_accept(std::unique_ptr<port::Stream> stream) override {
    server_.serve_plain(std::move(stream), at.port);
  }
  http::Server& server_;
};

HealthServer::HealthServer(const Context& context, HealthOptions options)
    : context_(context),
      options_(std::move(options)),
      server_(context.clock, context.budget, *this),
      listen_again_(context.clock.timer(*this)) {
  if (options_.at.port != 0) {
    ports_[{}] = std::make_unique<Port>(server_, options_.at);
    const ServiceName status{{}, std::string(kStatusPortName)};
    ports_[status] =
        std::make_unique<Port>(server_, port::Endpoint{"127.0.0.1", api::kProxyStatusPort});
  }
  subscription_ += context_.client.subscribe({this, &HealthServer::on_change});
  api::for_each(context_.client.state(), api::kService, {},
                [this](const api::ObjectRef& service) { take_service(*service, false); });
  listen();
}

HealthServer::~HealthServer() = default;

void HealthServer::on_change(const api::Change& change) {
  if (&change.after->kind() != &api::kService) return;
  take_service(*change.after, change.type == api::ChangeType::kDeleted);
  listen();
}

void HealthServer::take_service(const api::Object& service, bool is_gone) {
  const ServiceName name{std::string(service.ns()), std::string(service.name())};
  const std::string_view text = service.text();
  const std::string_view port = contains(text, "\"healthCheckNodePort\"")
                                    ? api::skim_value(text, {"spec", "healthCheckNodePort"})
                                    : std::string_view();
  const auto number = static_cast<uint16_t>(parse_unsigned(port).value_or(0));
  const auto known = ports_.find(name);
  if (!is_gone && known != ports_.end() && known->second->at.port == number) return;
  ports_.erase(name);
  const Ip any = any_address(ip_family(options_.at.host) == "IPv6");
  if (!is_gone && number != 0)
    ports_[name] = std::make_unique<Port>(server_, port::Endpoint{any.text(), number});
}

void HealthServer::listen() {
  for (const auto& [name, each] : ports_) {
    if (each->listener != nullptr) continue;
    Result<std::unique_ptr<port::Listener>> listener = context_.network.listen(each->at, *each);
    if (listener) {
      each->listener = std::move(*listener);
      continue;
    }
    if (each->at.port == api::kProxyStatusPort) continue;  // Nothing depends on it.
    if (!std::exchange(each->has_failed, true))
      LOG(kWarn, "proxy: cannot listen for health checks; retrying", kv("port", each->at.port),
          kv("error", listener.error().message));
    listen_again_->arm(context_.clock.now() + kHealthListenAgain);
  }
}

void HealthServer::on_alarm(port::Timer&) {
  listen();
}

void HealthServer::on_request(http::Request&& request, http::Response& response) {
  const auto found = std::ranges::find_if(ports_, [&request](const auto& each) {
    return each.second->listener != nullptr && each.second->at.port == request.plain_port;
  });
  // The Service may have lost its port since the client connected.
  if (found == ports_.end()) return response.answer(503, kHealthContentType, "{}");
  const ServiceName& service = found->first;
  if (!service.ns.empty()) return answer_for_service(service, response);
  if (service.name == kStatusPortName && request.path == "/proxyMode")
    return response.answer(200, "text/plain", "nftables");
  answer_for_node(request.path, response);
}

// /healthz also fails for a Node that is being deleted, so that load balancers drain it (KEP-3836).
void HealthServer::answer_for_node(std::string_view path, http::Response& response) const {
  if (path != "/healthz" && path != "/livez") return response.answer(404, kHealthContentType, "{}");
  bool is_eligible = true;
  if (const api::ObjectRef node = context_.client.state().get(api::kNode, {}, options_.node_name)) {
    json::Tree tree;
    is_eligible = !node->deleting();
    for (const json::Node taint : node->parse(tree)["spec"]["taints"])
      is_eligible = is_eligible && taint["key"].string() != "ToBeDeletedByClusterAutoscaler";
  }
  const bool is_healthy = context_.proxy.problem().empty();
  json::Tree tree;
  const json::Node body = tree.make_object();
  body.set("lastUpdated", rfc3339(context_.proxy.last_update()));
  body.set("currentTime", rfc3339(context_.clock.wall()));
  body.set("healthy", is_healthy);
  if (path == "/healthz") body.set("nodeEligible", is_eligible);
  response.answer(health_status(is_healthy && (is_eligible || path == "/livez")),
                  kHealthContentType, json::write(body));
}

void HealthServer::answer_for_service(const ServiceName& service, http::Response& response) const {
  std::set<std::string> endpoints;  // a Pod of two families is in two slices
  const std::set<std::string>* slices = context_.proxy.slices().slices_of(service);
  for (const std::string& name : slices != nullptr ? *slices : std::set<std::string>()) {
    const api::ObjectRef slice = context_.client.state().get(api::kEndpointSlice, service.ns, name);
    if (!slice) continue;
    json::Tree tree;
    for (const json::Node each : slice->parse(tree)["endpoints"]) {
      if (each["nodeName"].string() == options_.node_name &&
          each["conditions"]["ready"].boolean(true))
        endpoints.emplace(each["targetRef"]["uid"].string(each["addresses"].at(0).string()));
    }
  }
  const bool is_healthy = context_.proxy.problem().empty();
  json::Tree tree;
  const json::Node body = tree.make_object();
  body.object("service").set("namespace", std::string_view(service.ns));
  body.object("service").set("name", std::string_view(service.name));
  body.set("localEndpoints", static_cast<int64_t>(endpoints.size()));
  body.set("serviceProxyHealthy", is_healthy);
  const http::Header weight[] = {
      {"x-load-balancing-endpoint-weight", std::to_string(endpoints.size())}};
  response.answer(health_status(is_healthy && !endpoints.empty()), kHealthContentType,
                  json::write(body), weight);
}

}  // namespace coracle::proxy
