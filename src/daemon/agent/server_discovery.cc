// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/server_discovery.h"

#include "base/log.h"
#include "cluster/join_addresses.h"

namespace coracle::daemon {

void ServerDiscovery::on_connection(bool up) {
  beacon_.reset();
  backoff_.reset();
  if (up) return timer_->disarm();
  timer_->arm(context_.platform.clock().now() + backoff_.next());
}

void ServerDiscovery::on_alarm(port::Timer&) {
  if (backoff_.delay() > backoff_.after(1)) context_.renewal.check_now();
  timer_->arm(context_.platform.clock().now() + backoff_.next());
  // A name in `join` may lead to a new address, also beyond this link.
  const auto named = cluster::parse_join_addresses(context_.join);
  if (named && ++attempts_ % 2 == 0) context_.client.call((*named)[attempts_ / 2 % named->size()]);
  cluster::BeaconOptions options;
  options.authority_pem = context_.ca_bundle;
  options.is_ip6 = context_.is_ip6;
  auto made = cluster::Beacon::open(options, context_.platform.datagrams(),
                                    context_.platform.links(), {this, &ServerDiscovery::on_found});
  if (!made) return;
  beacon_ = std::move(*made);
  beacon_->call();
}

void ServerDiscovery::on_found(uint64_t, const port::Endpoint& server) {
  if (context_.client.call(server))
    LOG(kInfo, "daemon: discovered a server", kv("server", cluster::endpoint_text(server)));
}

}  // namespace coracle::daemon
