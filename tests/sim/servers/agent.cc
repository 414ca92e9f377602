// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/agent.h"

#include <optional>

#include "api/pod_cidrs.h"
#include "cluster/join/agent_enrollment.h"

namespace coracle::sim {
namespace {

constexpr Duration kPatience = seconds(2);  // then the node agent starts from what is remembered
constexpr Duration kOfflineCheck = seconds(9);

}  // namespace

Agent::Agent(port_sim::World& world, Ledger& ledger, Findings& findings, const std::string& name)
    : Device(world, ledger, findings, name),
      timer_(clock().timer(*this)),
      offline_(clock().timer(*this)) {}

Result<> Agent::start() {
  start_cluster_time();
  time_->start_as_agent();
  if (tls_ == nullptr) {
    cluster::AgentEnrollment enrollment(*this, config_);
    TRY(enrollment.load());
    TRY(await<Nothing>([&](auto done) { return enrollment.join_cluster(done); }));
    identity_ = enrollment.identity();
  }
  job_queue_ = machine_.create_queue();
  client_ = std::make_unique<client::RemoteClient>(
      client::RemotePorts{clock(), network(), random(), disk(), *job_queue_},
      client::RemoteOptions{name(), identity_.servers, config_.data_dir + "/memory", {}});
  static_cast<void>(client_->remember());  // absent at the first start
  cluster::RenewalListener& listener = *this;
  renewal_ = std::make_unique<cluster::CertificateRenewal>(clock(), network(), random(), listener);
  TRY(use_certificate());
  client_->start(*this);
  time_steps_ = time_->subscribe_to_steps({this, &Agent::on_time_step});
  timer_->arm(clock().now() + kPatience);
  on_connection(false);
  return {};
}

Result<> Agent::use_certificate() {
  if (tls_ == nullptr) {
    http::TlsClientOptions tls;
    tls.ca_pem = identity_.authority_pem;
    tls.certificate_pem = identity_.own.certificate_pem;
    tls.key_pem = identity_.own.key_pem;
    tls.server_name = "kubernetes";
    tls.http2 = true;
    tls.ignore_dates = true;
    tls_ = TRY(http::make_tls_client(tls, random()));
  }
  client_->use_tls(tls_);
  renewal_->watch(identity_);
  return {};
}

Result<> Agent::on_renewed(std::string_view answer) {
  json::Tree tree;
  TRY(cluster::take_join_answer(identity_, *tree.parse(answer)));
  tls_.reset();
  return use_certificate();
}

void Agent::on_connection(bool up) {
  is_connected_ = up;
  up ? offline_->disarm() : offline_->arm(clock().now() + kOfflineCheck);
}

void Agent::on_alarm(port::Timer& timer) {
  if (&timer == offline_.get()) {
    renewal_->check_now();
    return on_connection(false);
  }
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
  job_queue_.reset();
  renewal_.reset();
  kill_cluster_time();
  offline_->disarm();
  is_connected_ = false;
}

}  // namespace coracle::sim
