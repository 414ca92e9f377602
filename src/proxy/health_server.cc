// SPDX-License-Identifier: GPL-2.0-or-later
#include "proxy/health_server.h"

#include <set>

#include "api/skim.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/search.h"
#include "budget/busiest.h"
#include "budget/refusals.h"

namespace coracle::proxy {
namespace {

constexpr Duration kHealthListenAgain = seconds(30);
constexpr Duration kHealthRequestTimeout = seconds(5);
constexpr size_t kHealthConnectionsMax = 32;  // beyond, the busiest address loses its oldest
constexpr size_t kHealthRequestBytesMax = 4096;
constexpr uint16_t kProxyStatusPort = 10249;  // at 127.0.0.1; tools ask it for the proxy's mode
constexpr std::string_view kStatusPortName = "status";

std::string http_answer(std::string_view status, std::string_view headers, std::string_view body) {
  const std::string_view type = body.starts_with('{') ? "application/json" : "text/plain";
  return join({"HTTP/1.1 ", status, "\r\nContent-Type: ", type, "\r\nConnection: close\r\n",
               headers, "Content-Length: ", std::to_string(body.size()), "\r\n\r\n", body});
}

std::string_view health_status(bool is_healthy) {
  return is_healthy ? "200 OK" : "503 Service Unavailable";
}

}  // namespace

class HealthServer::Port final : public port::Acceptor {
 public:
  Port(HealthServer& owner, ServiceName service, port::Endpoint endpoint)
      : at(std::move(endpoint)),
        owner_(owner),
        service_(std::move(service)) {}
  const port::Endpoint at;
  std::unique_ptr<port::Listener> listener;
  bool has_failed = false;

 private:
  void on_accept(std::unique_ptr<port::Stream> stream) override {
    owner_.accept(service_, std::move(stream));
  }
  HealthServer& owner_;
  const ServiceName service_;
};

class HealthServer::Connection final : port::StreamEvents, public budget::Evictable {
 public:
  Connection(HealthServer& owner, ServiceName service, std::unique_ptr<port::Stream> stream)
      : deadline(owner.context_.clock.now() + kHealthRequestTimeout),
        address(stream->peer().host),
        owner_(owner),
        id_(owner.last_connection_),
        service_(std::move(service)),
        stream_(std::move(stream)) {
    memory_.open(owner.context_.memory, budget::address_owner(address));
    memory_.force(kHealthRequestBytesMax);
    stream_->listen_to(*this);
  }
  void evict() override { on_closed({}); }
  const Mono deadline;
  const std::string address;

 private:
  void on_bytes(std::string_view bytes) override {
    if (is_answered_) return;
    if (head_.size() + bytes.size() > kHealthRequestBytesMax) return on_closed({});
    head_ += bytes;
    if (head_.find("\n\r\n") == std::string::npos && head_.find("\n\n") == std::string::npos)
      return;
    const std::vector<std::string_view> words = split(head_, ' ');
    if (words.size() < 3) return on_closed({});
    std::string answer = owner_.answer(service_, words[1].substr(0, words[1].find('?')));
    if (words[0] == "HEAD") answer.resize(answer.find("\r\n\r\n") + 4);
    is_answered_ = true;
    stream_->send(std::move(answer));
    stream_->finish();
  }
  void on_closed(std::string_view) override { owner_.connections_.erase(uint64_t{id_}); }

  HealthServer& owner_;
  const uint64_t id_;
  const ServiceName service_;
  std::unique_ptr<port::Stream> stream_;
  budget::Reservation memory_{budget::Purpose::kFixed, this};
  std::string head_;
  bool is_answered_ = false;
};

HealthServer::HealthServer(const Context& context, HealthOptions options)
    : context_(context),
      options_(std::move(options)),
      listen_again_(context.clock.timer(*this)),
      expiry_(context.clock.timer(*this)) {
  if (options_.at.port != 0) {
    ports_[{}] = std::make_unique<Port>(*this, ServiceName(), options_.at);
    const ServiceName status{{}, std::string(kStatusPortName)};
    ports_[status] =
        std::make_unique<Port>(*this, status, port::Endpoint{"127.0.0.1", kProxyStatusPort});
  }
  context_.client.subscribe(*this);
  api::for_each(context_.client.state(), api::kService, {},
                [this](const api::ObjectRef& service) { take_service(*service, false); });
  listen();
}

HealthServer::~HealthServer() {
  context_.client.unsubscribe(*this);
}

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
  if (!is_gone && number != 0)
    ports_[name] = std::make_unique<Port>(*this, name, port::Endpoint{"0.0.0.0", number});
}

void HealthServer::listen() {
  for (const auto& [name, each] : ports_) {
    if (each->listener != nullptr) continue;
    Result<std::unique_ptr<port::Listener>> listener = context_.network.listen(each->at, *each);
    if (listener) {
      each->listener = std::move(*listener);
      continue;
    }
    if (each->at.port == kProxyStatusPort) continue;  // Nothing depends on it.
    if (!std::exchange(each->has_failed, true))
      LOG(kWarn, "proxy: cannot listen for health checks; retrying", kv("port", each->at.port),
          kv("error", listener.error().message));
    listen_again_->arm(context_.clock.now() + kHealthListenAgain);
  }
}

void HealthServer::accept(const ServiceName& service, std::unique_ptr<port::Stream> stream) {
  if (connections_.size() >= kHealthConnectionsMax) {
    budget::BusiestAddress<Connection> busiest;
    for (const auto& [id, each] : connections_)
      busiest.add(each->address, *each);
    budget::count_eviction("health_connections", budget::Tier::kUnauthenticated, {});
    busiest.first()->evict();
  }
  const uint64_t id = ++last_connection_;
  connections_[id] = std::make_unique<Connection>(*this, service, std::move(stream));
  if (!expiry_->armed()) expiry_->arm(connections_[id]->deadline);
}

void HealthServer::on_alarm(port::Timer& timer) {
  if (&timer == listen_again_.get()) return listen();
  const Mono now = context_.clock.now();
  std::erase_if(connections_, [now](const auto& each) { return each.second->deadline <= now; });
  if (!connections_.empty()) expiry_->arm(connections_.begin()->second->deadline);
}

std::string HealthServer::answer(const ServiceName& service, std::string_view path) const {
  if (!service.ns.empty()) return service_answer(service);
  if (service.name == kStatusPortName && path == "/proxyMode")
    return http_answer("200 OK", "", "nftables");
  return node_answer(path);
}

// /healthz also fails for a Node that is being deleted, so that load balancers drain it (KEP-3836).
std::string HealthServer::node_answer(std::string_view path) const {
  if (path != "/healthz" && path != "/livez") return http_answer("404 Not Found", "", "{}");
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
  return http_answer(health_status(is_healthy && (is_eligible || path == "/livez")), "",
                     json::write(body));
}

std::string HealthServer::service_answer(const ServiceName& service) const {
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
  return http_answer(
      health_status(is_healthy && !endpoints.empty()),
      join({"X-Load-Balancing-Endpoint-Weight: ", std::to_string(endpoints.size()), "\r\n"}),
      json::write(body));
}

}  // namespace coracle::proxy
