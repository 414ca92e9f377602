// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/tunnel/node_dialer.h"

#include "api/network/agent_link.h"
#include "api/pod_cidrs.h"
#include "api/ports.h"
#include "base/bytes.h"
#include "cluster/node_identity.h"
#include "nodeapi/tunnel/racing_stream.h"
#include "nodeapi/tunnel/tunnel_server.h"

namespace coracle::nodeapi {
namespace {

constexpr Duration kNextPathDelay = milliseconds(300);
// A node with several addresses looks as if it were behind NAT, and its server may be too old for
// tunnels.
constexpr Duration kDirectFallbackDelay = milliseconds(2500);
// After a failed WebSocket, kubectl tries SPDY at once and would wait a second time.
constexpr Duration kTimeoutRemembered = seconds(1);

}  // namespace

class NodeDialer::NodeNetwork final : public port::Network {
 public:
  NodeNetwork(NodeDialer& dialer, std::string node) : dialer_(dialer), node_(std::move(node)) {}

  std::unique_ptr<port::Stream> connect(const port::Endpoint& to,
                                        port::StreamEvents& events) override {
    return dialer_.connect(node_, to, events);
  }
  Result<std::unique_ptr<port::Listener>> listen(const port::Endpoint& at,
                                                 port::Acceptor& acceptor) override {
    return dialer_.context_.network.listen(at, acceptor);
  }
  Result<std::unique_ptr<port::Listener>> listen_local(const std::string& path,
                                                       port::Acceptor& acceptor) override {
    return dialer_.context_.network.listen_local(path, acceptor);
  }
  std::unique_ptr<port::Stream> connect_local(const std::string& path,
                                              port::StreamEvents& events) override {
    return dialer_.context_.network.connect_local(path, events);
  }

 private:
  NodeDialer& dialer_;
  const std::string node_;
};

class NodeDialer::Paths final : public PathDialer {
 public:
  Paths(NodeDialer& dialer, const std::string& node, const port::Endpoint& to)
      : dialer_(dialer),
        target_{node, to},
        key_(join({node, " ", to.host, " ", std::to_string(to.port)})) {
    plan.peer = to;
  }

  void choose();
  Result<std::unique_ptr<port::Stream>> dial(size_t path, port::StreamEvents& events) override;
  std::string on_failed(std::string_view why, bool timed_out) override;
  // The failure of the connection to another server says nothing about the node.
  bool is_of_interest(size_t path, std::string_view why) const override {
    return why != kNoTunnel && !dialer_.relays_.has_failed(paths_[path].server);
  }

  RacePlan plan;

 private:
  enum class Route : uint8_t { kDirect, kOwnTunnel, kOtherServer };
  struct Path {
    Route route;
    std::string server = {};
  };
  void add(Path path, const RacePlan::Path& timing) {
    paths_.push_back(std::move(path));
    plan.paths.push_back(timing);
  }
  void add_tunnels(Duration own_delay, bool repeats);

  NodeDialer& dialer_;
  streams::TunnelTarget target_;
  const std::string key_;
  std::vector<Path> paths_;
  std::string remembered_;
  bool is_behind_nat_ = false;
};

void NodeDialer::Paths::choose() {
  const Context& context = dialer_.context_;
  std::erase_if(dialer_.timeouts_,
                [&](const auto& each) { return each.second.until <= context.clock.now(); });
  if (const auto found = dialer_.timeouts_.find(key_); found != dialer_.timeouts_.end()) {
    remembered_ = found->second.why;
    return;
  }
  const api::ObjectRef object = context.state.get(api::kNode, {}, target_.node);
  json::Tree tree;
  const json::Node node = object ? object->parse(tree) : json::Node();
  const port::Endpoint& to = plan.peer;
  const bool is_kubelet = to.port == api::kAgentPort && to.host == cluster::internal_ip(node);
  plan.awaits_bytes = is_kubelet;
  if (is_kubelet) target_.endpoint = {};
  const bool has_tunnel{node["metadata"]["annotations"][api::kHeartbeatAnnotation]};
  is_behind_nat_ = has_tunnel && api::is_behind_nat(node);
  if (!is_behind_nat_) {
    add({Route::kDirect}, {});
    if (has_tunnel) add_tunnels(kNextPathDelay, false);
    return;
  }
  add_tunnels({}, true);
  // On the servers' network, the node's private address may be a stranger's. Only the kubelet
  // proves who it is.
  const std::optional<Networks> pods = api::pod_cidrs(node);
  const std::optional<Ip> address = parse_ip(to.host);
  if (is_kubelet || (pods && address && pods->around(*address)))
    add({Route::kDirect}, {.delay = kDirectFallbackDelay, .is_last_resort = true});
}

// A tunnel that ends here may be dead without this server knowing, so the others are asked too.
void NodeDialer::Paths::add_tunnels(Duration own_delay, bool repeats) {
  add({Route::kOwnTunnel}, {.delay = own_delay, .repeats = repeats, .is_tunnel = true});
  const store::Membership& membership = dialer_.context_.membership;
  const raft::NodeId self = membership.standing().self;
  for (const store::Member& member : membership.members()) {
    if (member.id == self || member.api_address.empty()) continue;
    add({Route::kOtherServer, member.api_address},
        {.delay = own_delay + kNextPathDelay, .repeats = repeats, .is_tunnel = true});
  }
}

Result<std::unique_ptr<port::Stream>> NodeDialer::Paths::dial(size_t path,
                                                              port::StreamEvents& events) {
  const Path& chosen = paths_[path];
  if (chosen.route == Route::kDirect) return dialer_.context_.network.connect(plan.peer, events);
  if (chosen.route == Route::kOwnTunnel) return dialer_.context_.tunnels.dial(target_, events);
  return dialer_.relays_.dial(chosen.server, target_, events);
}

std::string NodeDialer::Paths::on_failed(std::string_view why, bool timed_out) {
  if (!remembered_.empty()) return remembered_;
  std::string text(why.empty() ? "connection timed out" : why);
  if (is_behind_nat_ && timed_out)
    text =
        join({"no tunnel to node \"", target_.node, "\" answered", why.empty() ? "" : ": ", why});
  if (timed_out)
    dialer_.timeouts_[key_] = {dialer_.context_.clock.now() + kTimeoutRemembered, text};
  return text;
}

NodeDialer::NodeDialer(const Context& context)
    : context_(context),
      relays_(context.clock, context.network, context.random, context.identity) {}

NodeDialer::~NodeDialer() = default;

port::Network& NodeDialer::network_to(const std::string& node) {
  if (!context_.state.get(api::kNode, {}, node)) return context_.network;
  std::unique_ptr<NodeNetwork>& network = networks_[node];
  if (network == nullptr) network = std::make_unique<NodeNetwork>(*this, node);
  return *network;
}

std::unique_ptr<port::Stream> NodeDialer::connect(const std::string& node,
                                                  const port::Endpoint& to,
                                                  port::StreamEvents& events) {
  auto paths = std::make_unique<Paths>(*this, node, to);
  paths->choose();
  const RacePlan plan = paths->plan;
  return std::make_unique<RacingStream>(context_.clock, std::move(paths), plan, events);
}

}  // namespace coracle::nodeapi
