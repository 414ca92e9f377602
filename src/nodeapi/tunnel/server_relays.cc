// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/tunnel/server_relays.h"

#include "base/bytes.h"
#include "cluster/agent_identity.h"
#include "cluster/node_identity.h"

namespace coracle::nodeapi {
namespace {

constexpr Duration kRelayIdle = seconds(40);  // longer than the periods of metrics and discovery

}  // namespace

class ServerRelays::Connection final : http::ChannelEvents {
 public:
  Connection(ServerRelays& relays,
             const port::Endpoint& server,
             std::shared_ptr<const http::TlsClientContext> tls)
      : channel(relays.clock_, relays.network_, server, std::move(tls), *this),
        client(relays.clock_, nullptr, [this] { is_closed = true; }) {}

  http::Channel channel;
  TunnelClient client;
  Mono used_at;
  bool is_closed = false;

 private:
  void on_channel_open() override { client.start(channel); }
  void on_channel_closed(std::string_view why) override {
    is_closed = true;
    client.multiplexer().close(join({"cannot ask another server: ", why}));
  }
};

ServerRelays::ServerRelays(port::Clock& clock,
                           port::Network& network,
                           port::Random& random,
                           const cluster::Identity& identity)
    : clock_(clock),
      network_(network),
      random_(random),
      identity_(identity),
      timer_(clock.timer(*this)) {}

ServerRelays::~ServerRelays() = default;

Result<std::unique_ptr<port::Stream>> ServerRelays::dial(const std::string& server,
                                                         const streams::TunnelTarget& target,
                                                         port::StreamEvents& events) {
  auto found = connections_.find(server);
  if (found == connections_.end() || found->second->is_closed) {
    const port::Endpoint endpoint = TRY(cluster::parse_server(server));
    http::TlsClientOptions options;
    options.ca_pem = identity_.ca_bundle;
    options.certificate_pem = identity_.kubelet_client.certificate_pem;
    options.key_pem = identity_.kubelet_client.key_pem;
    options.server_name = "kubernetes";
    options.server_subject = cluster::kApiServerSubject;
    options.http2 = true;
    options.ignore_dates = true;
    auto tls = TRY(http::make_tls_client(options, random_));
    auto connection = std::make_unique<Connection>(*this, endpoint, std::move(tls));
    found = connections_.insert_or_assign(server, std::move(connection)).first;
  }
  found->second->used_at = clock_.now();
  if (!timer_->armed()) timer_->arm(clock_.now() + kRelayIdle);
  return found->second->client.multiplexer().open(target, events);
}

bool ServerRelays::has_failed(const std::string& server) const {
  const auto found = connections_.find(server);
  return found != connections_.end() && found->second->is_closed;
}

void ServerRelays::on_alarm(port::Timer&) {
  std::erase_if(connections_, [this](const auto& each) {
    Connection& connection = *each.second;
    return connection.client.multiplexer().streams() == 0 &&
           clock_.now() - connection.used_at >= kRelayIdle;
  });
  if (!connections_.empty()) timer_->arm(clock_.now() + kRelayIdle);
}

}  // namespace coracle::nodeapi
