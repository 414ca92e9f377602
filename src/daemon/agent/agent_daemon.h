// SPDX-License-Identifier: GPL-2.0-or-later
// A running agent: a node whose servers are elsewhere. Joins once, knows its servers from then on,
// and starts its pods from what it remembers when none of them can be reached. With a kubeconfig,
// its server is an ordinary kube-apiserver (foreign_agent.cc).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/backoff.h"
#include "client/policy_peers.h"
#include "client/remote_client.h"
#include "cluster/agent_identity.h"
#include "cluster/agent_rotation.h"
#include "cluster/beacon.h"
#include "cluster/certificate_renewal.h"
#include "cluster/foreign/kubelet_credentials.h"
#include "cluster/report/node_condition.h"
#include "cluster/report/node_warnings.h"
#include "cluster/report/quarantine_report.h"
#include "cluster/settings/settings.h"
#include "cluster/time/cluster_time.h"
#include "config/config.h"
#include "config/layout.h"
#include "control/control.h"
#include "control/image_control.h"
#include "control/stop_control.h"
#include "daemon/node_side.h"
#include "daemon/problem_report.h"
#include "daemon/standalone_node.h"
#include "http/server.h"
#include "nodeapi/log_site.h"
#include "nodeapi/tunnel/agent_tunnel.h"
#include "port/jobs.h"
#include "port/linux/machine.h"

namespace coracle::daemon {

class AgentDaemon final : port_linux::SignalEvents,
                          port_linux::LinkEvents,
                          AddressWatch::Listener,
                          control::ControlSite,
                          cluster::TimeStepListener,
                          client::RemoteListener,
                          cluster::RenewalListener,
                          cluster::AgentRotation::Owner,
                          cluster::KubeletCredentials::Listener,
                          api::Feed,
                          cluster::BeaconListener,
                          api::Caller,
                          proxy::ClusterHealth,
                          port::Alarm,
                          port::TurnEnd {
 public:
  AgentDaemon(port_linux::Machine& machine, Config config);
  ~AgentDaemon();
  AgentDaemon(const AgentDaemon&) = delete;
  AgentDaemon& operator=(const AgentDaemon&) = delete;

  // Before start(): instead of agent.json. Neither it nor the offline cache is stored.
  void use_identity(cluster::AgentIdentity identity);
  // Returns once the way to the servers is open; the node starts when its state is known.
  Result<> start();
  Result<> failure() const { return failure_; }  // why run() ended by itself
  bool moved() const { return moved_; }          // to another address: to be started anew

 private:
  Result<client::RemoteOptions> read_identity();
  Result<> connect_to_servers();
  Result<> know_identity();
  Result<> apply_identity();
  Result<std::string> health();
  Result<> save_identity();
  void save_identity_later(std::string_view failure);  // `failure` is a literal for the log
  std::string instance();
  std::string clock_status();
  void look_soon();
  void look_for_servers();
  void on_found(uint64_t member, const port::Endpoint& server) override;
  Result<> use_certificate();
  Result<> listen_for_logs(const http::TlsServerOptions& tls);
  std::string status();
  void end_with(Error error);
  Result<> start_node(const Networks& pods);
  void try_to_start_node();
  void follow_cluster();
  int64_t wanted_vxlan_port() const;
  node::Agent* agent() { return standalone_ ? standalone_->agent() : node_->agent(); }
  void ask_for_node();

  // --- With a kubeconfig (foreign_agent.cc)
  Result<client::RemoteOptions> read_kubeconfig();
  Result<> connect_to_foreign();
  Result<> check_foreign_networks(const Networks& pods) const;
  void on_client_certificate() override;
  void on_serving_certificate() override;
  void on_credentials_refused() override;

  void on_time_step(Duration step) override;
  void on_signal(int signal) override;
  void on_links_changed() override;
  void on_address_changed() override;
  void on_command(uint64_t token, const std::vector<std::string>& words) override;
  void on_complete() override { clock_end(); }
  void on_connection(bool up) override;
  bool is_healthy() override { return connected_; }
  void on_servers(const std::vector<port::Endpoint>& servers) override;
  Result<> on_renewed(std::string_view answer) override;
  std::string saved_ca_bundle() const override { return saved_bundle_; }
  void renew_certificate() override { renewal_->renew_now(); }
  void renew_pod_tokens() override;
  bool is_renewing_pod_tokens() const override;
  void on_change(const api::Change& change) override;
  void on_answer(uint64_t token, Result<api::ObjectRef> answer) override;
  void on_alarm(port::Timer& timer) override;
  void on_turn_end() override { try_to_start_node(); }
  void clock_end() { machine_.clock().at_turn_end(*this); }

  port_linux::Machine& machine_;
  Config config_;
  const cluster::SettingValues given_settings_ = cluster::given_settings(config_);
  cluster::AgentIdentity identity_;
  std::string saved_bundle_;
  Layout layout_;
  Result<> failure_;
  bool is_server_ = false;  // see use_identity()
  bool remembered_ = false;
  std::optional<Networks> remembered_range_;  // of its Pods
  bool patience_over_ = false;                // no server answered in time
  bool asked_ = false;
  bool lacks_pod_cidr_ = false;
  bool connected_ = false;
  bool started_ = false;
  bool moved_ = false;
  size_t looks_ = 0;
  Backoff look_backoff_{seconds(3), seconds(60)};
  std::unique_ptr<port::Timer> look_;
  std::unique_ptr<cluster::Beacon> beacon_;
  std::unique_ptr<cluster::ClusterTime> time_;
  std::unique_ptr<port::Timer> patience_;
  std::unique_ptr<client::RemoteClient> client_;
  std::unique_ptr<client::PolicyPeers> policy_peers_;
  std::unique_ptr<cluster::KubeletCredentials> foreign_;  // instead of tunnel_, renewal_, rotation_
  std::unique_ptr<nodeapi::AgentTunnel> tunnel_;
  std::unique_ptr<cluster::NodeWarnings> warnings_;
  std::unique_ptr<ProblemReport> problems_;
  std::unique_ptr<cluster::NodeCondition> ignored_options_;
  std::unique_ptr<cluster::QuarantineReport> quarantine_report_;
  std::unique_ptr<cluster::CertificateRenewal> renewal_;
  std::unique_ptr<cluster::AgentRotation> rotation_;
  std::unique_ptr<StandaloneNode> standalone_;  // until the node starts, if nothing is remembered
  std::unique_ptr<NodeSide> node_;
  std::unique_ptr<nodeapi::LogSite> log_site_;
  std::unique_ptr<http::Server> log_server_;
  std::unique_ptr<AddressWatch> address_watch_;
  control::ControlServer control_;
  control::ImageControl images_;
  control::StopControl stops_{control_, config_.shutdown_grace_period};
  port::JobHandle saves_;
};

}  // namespace coracle::daemon
