// SPDX-License-Identifier: GPL-2.0-or-later
// A running server: builds the rooms in floor order, connects them, and takes them down in reverse.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apiserver/audit_log.h"
#include "apiserver/local_client.h"
#include "apiserver/server.h"
#include "base/result.h"
#include "cluster/agentless.h"
#include "cluster/identity.h"
#include "cluster/join/join_site.h"
#include "cluster/join/join_token_correction.h"
#include "cluster/join/member_admission.h"
#include "cluster/manifests/manifest_applier.h"
#include "cluster/recovery/node_cache.h"
#include "cluster/recovery/rollback_copy.h"
#include "cluster/recovery/store_mending.h"
#include "cluster/report/node_condition.h"
#include "cluster/report/node_warnings.h"
#include "cluster/report/quarantine_report.h"
#include "cluster/search/former_cluster.h"
#include "cluster/search/search_responder.h"
#include "cluster/settings/settings_keeper.h"
#include "cluster/time/cluster_time.h"
#include "cluster/time/kubeconfig_expiry.h"
#include "config/config.h"
#include "config/layout.h"
#include "control/backup_desk.h"
#include "control/control.h"
#include "control/credential_handler.h"
#include "control/image_control.h"
#include "control/member_desk.h"
#include "control/reboot_handler.h"
#include "control/stop_control.h"
#include "daemon/node_side.h"
#include "daemon/problem_report.h"
#include "daemon/server/api_vip.h"
#include "daemon/server/leader_side.h"
#include "daemon/server/peer_side.h"
#include "daemon/server/state_confirmation.h"
#include "daemon/server/store_failure_watch.h"
#include "http/server.h"
#include "nodeapi/log_site.h"
#include "nodeapi/pod_log_router.h"
#include "nodeapi/tunnel/node_dialer.h"
#include "nodeapi/tunnel/tunnel_server.h"
#include "nodeapi/usage_router.h"
#include "port/jobs.h"
#include "port/linux/machine.h"
#include "store/disk/vault.h"
#include "store/store.h"

namespace coracle::daemon {

// What the options in cluster/settings/settings.h mean.
struct ServerSettings {
  store::Timing timing;
  uint64_t store_bytes_max = 0;
  Duration certificate_life;
  std::vector<scheduler::Profile> profiles;

  static Result<ServerSettings> of(const Config& config);
};

class Server final : cluster::SettingsKeeper::Listener,
                     port_linux::SignalEvents,
                     port_linux::LinkEvents,
                     AddressWatch::Listener,
                     control::ControlSite,
                     cluster::TimeStepListener,
                     cluster::CredentialUser,
                     cluster::IdentityUser,
                     api::Feed,
                     store::MembershipWaiter,
                     port::TurnEnd,
                     port::Alarm {
 public:
  Server(port_linux::Machine& machine, Config config);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  Result<> start();
  Result<> failure() const { return failure_; }  // why run() ended by itself
  bool moved() const { return moved_; }          // to be started anew

 private:
  Result<> read_options();
  Result<Config> try_settings(const cluster::SettingValues& values);
  Result<bool> adopt_settings();
  void on_settings(const cluster::SettingValues& values) override;
  Result<> load_identity();
  Result<> prepare_store(bool is_first_start);
  void start_reports();
  void follow_pod_range();
  void restart();
  Result<> open_store(std::optional<store::Joining> joining, bool& is_new);
  Result<> start_api();
  Result<> serve_https();
  Result<> serve_logs();
  Result<> use_certificates();
  Result<> start_node();
  void catch_up();
  bool has_caught_up();
  bool know_own_pods();
  Result<std::string> health();
  void renew();
  void make_leader_side();
  void arm_renewal();
  std::string member_name() const override { return peers_->member_name(); }
  Result<> use_identity(cluster::Identity identity, const pki::KeyAndCertificate& member) override;
  void renew_pod_tokens() override;
  bool is_renewing_pod_tokens() const override;
  std::string kubeconfig_text() const;
  Result<> start_credentials();
  void on_time_step(Duration step) override;
  void start_search(bool is_first_start);
  void on_signal(int signal) override;
  void on_command(uint64_t token, const std::vector<std::string>& words) override;
  void on_change(const api::Change& change) override;
  void on_turn_end() override;
  void on_alarm(port::Timer& timer) override;
  void on_links_changed() override;
  void on_address_changed() override;
  void on_membership(Result<> outcome) override;
  bool hand_over();
  void stop();

  port_linux::Machine& machine_;
  Config config_;
  const cluster::SettingValues given_settings_ = cluster::given_settings(config_);
  const cluster::SettingValues own_settings_ = cluster::settings_in_force(config_);
  ServerSettings settings_;
  bool store_settings_differ_ = false;  // It was opened before they were known.
  Layout layout_;
  api::AddressPool pool_;
  cluster::IdentityOptions identity_options_;
  cluster::Identity identity_;
  std::string leader_bundle_;  // the CAs that leader_ was made with
  Result<> failure_;
  bool node_started_ = false;
  bool moved_ = false;
  bool is_stopped_ = false;
  // In floor order: destroyed in reverse.
  std::unique_ptr<cluster::ClusterTime> time_;
  std::unique_ptr<cluster::RollbackCopy> rollback_;
  std::unique_ptr<port::Timer> renewal_;
  std::unique_ptr<port::Timer> farewell_;  // once it stops, if it led
  std::unique_ptr<PeerSide> peers_;        // the store's transport
  store::Vault vault_;
  std::unique_ptr<store::Store> store_;
  MemberHealth member_health_{store_};
  std::unique_ptr<apiserver::AuditLog> audit_;
  std::unique_ptr<apiserver::ApiServer> api_;
  std::unique_ptr<apiserver::LocalClient> proxy_client_;
  std::unique_ptr<apiserver::LocalClient> node_client_;
  std::unique_ptr<apiserver::LocalClient> join_client_;
  std::unique_ptr<cluster::StoreMending> mending_;
  std::unique_ptr<StoreFailureWatch> store_failure_;
  std::unique_ptr<cluster::KubeconfigExpiry> kubeconfigs_;
  std::unique_ptr<cluster::NodeWarnings> warnings_;
  std::unique_ptr<cluster::QuarantineReport> quarantine_report_;
  std::unique_ptr<cluster::SearchResponder> search_responder_;
  std::unique_ptr<cluster::FormerClusterWatch> former_cluster_;
  std::unique_ptr<nodeapi::PodLogRouter> logs_;
  std::unique_ptr<nodeapi::UsageRouter> usages_;
  std::unique_ptr<LeaderSide> leader_;
  std::unique_ptr<NodeSide> node_;  // null with disable-agent
  std::unique_ptr<StateConfirmation> confirmation_;
  std::unique_ptr<cluster::MemberAdmission> admission_;
  std::unique_ptr<nodeapi::TunnelServer> tunnels_;
  std::unique_ptr<nodeapi::NodeDialer> dialer_;
  std::unique_ptr<cluster::JoinSite> join_site_;
  std::unique_ptr<nodeapi::LogSite> log_site_;
  std::unique_ptr<http::Server> http_;
  std::unique_ptr<http::Server> log_server_;
  std::unique_ptr<ApiVip> api_vip_;
  std::unique_ptr<AddressWatch> address_watch_;
  control::ControlServer control_;
  control::ImageControl images_;
  control::StopControl stops_{control_, config_.shutdown_grace_period};
  control::BackupDesk backups_;
  std::unique_ptr<control::MemberDesk> members_;
  cluster::IdentityUpdater updater_;
  std::unique_ptr<cluster::ServerRecords> records_;
  std::unique_ptr<cluster::JoinTokenCorrection> join_tokens_;
  std::unique_ptr<control::CredentialHandler> credentials_;
  std::unique_ptr<control::RebootHandler> reboots_;
  std::unique_ptr<cluster::ServerNode> own_node_;
  std::unique_ptr<cluster::ManifestApplier> manifests_;
  std::unique_ptr<cluster::NodeCache> node_cache_;
  std::unique_ptr<cluster::NodeCondition> ignored_options_;
  std::unique_ptr<cluster::SettingsKeeper> settings_keeper_;
  std::unique_ptr<ProblemReport> problems_;
};

}  // namespace coracle::daemon
