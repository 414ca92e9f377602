// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/agent.h"

#include <optional>

#include "api/pod_cidrs.h"
#include "cluster/join/join.h"

namespace coracle::sim {
namespace {

constexpr Duration kPatience = seconds(2);  // then the node agent starts from what is remembered

}  // namespace

Agent::Agent(port_sim::World& world, Ledger& ledger, Findings& findings, const std::string& name)
    : Device(world, ledger, findings, name),
      timer_(clock().timer(*this)) {}

Result<> Agent::start() {
  if (tls_ == nullptr) {
    identity_ = TRY(cluster::join_as_agent(*this, config_, name()));
    http::TlsClientOptions tls;
    tls.ca_pem = identity_.authority_pem;
    tls.certificate_pem = identity_.own.certificate_pem;
    tls.key_pem = identity_.own.key_pem;
    tls.server_name = "kubernetes";
    tls.http2 = true;
    tls_ = TRY(http::make_tls_client(tls, random()));
  }
  lane_ = machine_.lane();
  client_ = std::make_unique<client::RemoteClient>(
      client::RemotePorts{clock(), network(), random(), disk(), *lane_},
      client::RemoteOptions{name(), identity_.servers, config_.data_dir + "/memory", {}});
  static_cast<void>(client_->remember());  // absent at the first start
  client_->use_tls(tls_);
  client_->start(*this);
  timer_->arm(clock().now() + kPatience);
  return {};
}

void Agent::on_alarm(port::Timer&) {
  if (has_node_agent()) return agent_->confirm();
  const api::ObjectRef own = client_->state().get(api::kNode, {}, name());
  json::Tree tree;
  const std::optional<Networks> pods = own ? api::pod_cidrs(own->parse(tree)) : std::nullopt;
  if (!pods) return timer_->arm(clock().now() + milliseconds(100));
  const Result<> started = start_node_agent(*client_, *pods, client_->complete());
  if (!started) findings_.add("agent: " + started.error().message);
}

void Agent::kill() {
  timer_->disarm();
  kill_node_agent();
  client_.reset();
  lane_.reset();
}

}  // namespace coracle::sim
