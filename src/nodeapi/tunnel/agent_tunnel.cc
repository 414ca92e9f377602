// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/tunnel/agent_tunnel.h"

#include <algorithm>

#include "api/pod/pod_phase.h"
#include "api/pod_cidrs.h"
#include "base/bytes.h"

namespace coracle::nodeapi {
namespace {

constexpr Duration kStableTunnelAge = seconds(30);

// Only learns the acceptor of whoever listens on it.
struct InProcessNetwork final : port::Network {
  struct Listening final : port::Listener {
    port::Endpoint local() const override { return {}; }
  };
  Result<std::unique_ptr<port::Listener>> listen(const port::Endpoint&,
                                                 port::Acceptor& given) override {
    acceptor = &given;
    return std::unique_ptr<port::Listener>(std::make_unique<Listening>());
  }
  Result<std::unique_ptr<port::Listener>> listen_local(const std::string&,
                                                       port::Acceptor& given) override {
    return listen({}, given);
  }
  std::unique_ptr<port::Stream> connect(const port::Endpoint&, port::StreamEvents&) override {
    return nullptr;
  }
  std::unique_ptr<port::Stream> connect_local(const std::string&, port::StreamEvents&) override {
    return nullptr;
  }

  port::Acceptor* acceptor = nullptr;
};

bool declares_port(json::Node pod, uint16_t number) {
  for (const std::string_view list : {"containers", "initContainers"}) {
    for (const json::Node container : pod["spec"][list]) {
      for (const json::Node port : container["ports"]) {
        if (port["containerPort"].integer() == number && port["protocol"].string("TCP") == "TCP")
          return true;
      }
    }
  }
  return false;
}

bool has_internal_ip(json::Node node, const Ip& address) {
  for (const json::Node each : node["status"]["addresses"]) {
    if (each["type"].string() == "InternalIP" && parse_ip(each["address"].string()) == address)
      return true;
  }
  return false;
}

}  // namespace

bool is_pod_endpoint(const api::State& state, std::string_view node, const port::Endpoint& to) {
  const std::optional<Ip> address = parse_ip(to.host);
  const api::ObjectRef object = state.get(api::kNode, {}, node);
  if (!address || !object) return false;
  json::Tree tree;
  const json::Node own = object->parse(tree);
  const std::optional<Networks> pods = api::pod_cidrs(own);
  if (const std::optional<Cidr> range = pods ? pods->around(*address) : std::nullopt)
    return *address > range->nth(1);  // the first address is the node's
  if (!has_internal_ip(own, *address)) return false;
  bool is_declared = false;
  api::for_each(state, api::kPod, {}, [&](const api::ObjectRef& each) {
    json::Tree pod_tree;
    const json::Node pod = each->parse(pod_tree);
    is_declared = is_declared || (pod["spec"]["hostNetwork"].boolean() && !api::has_ended(pod) &&
                                  declares_port(pod, to.port));
  });
  return is_declared;
}

AgentTunnel::AgentTunnel(const Context& context, std::string node_name)
    : context_(context),
      node_name_(std::move(node_name)),
      timer_(context.clock.timer(*this)) {}

Result<> AgentTunnel::serve_kubelet_by(http::Server& server) {
  InProcessNetwork network;
  TRY(server.listen(network, {}));
  kubelet_ = network.acceptor;
  return {};
}

port::Acceptor* AgentTunnel::acceptor_for(const streams::TunnelTarget& target) {
  return target.endpoint.host.empty() ? kubelet_ : nullptr;
}

void AgentTunnel::use_channel(http::Channel* channel) {
  client_.reset();
  timer_->disarm();
  channel_ = channel;
  backoff_.reset();
  if (channel_ != nullptr) on_alarm(*timer_);
}

void AgentTunnel::on_alarm(port::Timer&) {
  streams::TunnelDialer* dialer = this;
  client_ = std::make_unique<TunnelClient>(context_.clock, dialer, [this] { on_tunnel_closed(); });
  client_->start(*channel_);
  opened_at_ = context_.clock.now();
}

void AgentTunnel::on_tunnel_closed() {
  const Mono now = context_.clock.now();
  if (now - opened_at_ > kStableTunnelAge) backoff_.reset();
  timer_->arm(now + backoff_.next());
}

Result<std::unique_ptr<port::Stream>> AgentTunnel::dial(const streams::TunnelTarget& target,
                                                        port::StreamEvents& events) {
  const port::Endpoint& to = target.endpoint;
  if (to.host.empty()) return fail(Code::kUnavailable, "the node has not started yet");
  if (is_pod_endpoint(context_.state, node_name_, to)) return context_.network.connect(to, events);
  return fail(Code::kForbidden,
              join({host_and_port(to.host, std::to_string(to.port)),
                    " is neither a Pod of this node nor a declared port of a hostNetwork Pod"}));
}

}  // namespace coracle::nodeapi
