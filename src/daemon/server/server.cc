// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/server.h"

#include <algorithm>

#include "api/ports.h"
#include "api/quantity.h"
#include "base/blocking.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cluster/join/bootstrap_token.h"
#include "cluster/join/server_join.h"
#include "cluster/network_files.h"
#include "cluster/pod_network.h"
#include "cluster/recovery/cluster_reset.h"
#include "cluster/recovery/former_servers.h"
#include "cluster/recovery/store_mending.h"
#include "cluster/startup/admin_kubeconfig.h"
#include "cluster/startup/node_name.h"
#include "config/image_settings.h"
#include "config/release.h"
#include "control/health.h"
#include "daemon/image_sharing.h"
#include "daemon/standalone_node.h"
#include "pki/join_token.h"
#include "store/backup/fence.h"

namespace coracle::daemon {

namespace {

// Signal numbers of POSIX; daemon includes no OS headers.
constexpr int kHangUp = 1;

constexpr raft::NodeId kFounder = 1;
constexpr Duration kFarewell = seconds(1);

}  // namespace

Server::Server(port_linux::Machine& machine, Config config)
    : machine_(machine),
      config_(std::move(config)),
      renewal_(machine.clock().timer(*this)),
      control_(*this),
      images_(control_),
      backups_(control_, machine.disk()),
      updater_({machine.clock(), machine.disk(), machine.random(),
                machine.queues().queue(port::QueueName::kNodeState), identity_options_, *this}) {}

Server::~Server() {
  // Pods go on: destroying the agent lets go of them.
  machine_.clock().cancel_turn_end(*this);
  if (api_) api_->use_usages(nullptr);
  images_.close();
  backups_.close();
  if (store_) store_->unsubscribe(*this);
  if (farewell_) store_->membership().forget(*this);
  if (peers_) peers_->close();
}

// What makes no sense is refused before keys and a store are made, or another server is asked.
Result<> Server::read_options() {
  settings_ = TRY(ServerSettings::of(config_));
  TRY(control::check_backup_options(config_));
  if (!config_.token.empty() && config_.join.empty()) TRY(pki::parse_join_token(config_.token));
  return {};
}

Result<> Server::start() {
  TRY(read_options());
  TRY(check_network_options(config_));
  TRY(check_data_directory(config_.data_dir, machine_.disk()));
  TRY(machine_.disk().make_directories(config_.run_dir, 0755));
  const bool is_first_start = !cluster::has_server_state(machine_.disk(), config_.data_dir);
  TRY(prepare_store(is_first_start));
  store_->subscribe(*this);
  TRY(start_api());
  if (!config_.disable_agent) TRY(serve_logs());
  leader_->start();
  if (node_started_) TRY(start_node());
  TRY(start_credentials());
  start_search(is_first_start);
  start_reports();
  manifests_ = std::make_unique<cluster::ManifestApplier>(
      cluster::ManifestApplier::Context{*store_, *join_client_, machine_.clock(), machine_.disk(),
                                        machine_.queues(), machine_.files()},
      config_, layout_.node_name);
  TRY(cluster::write_admin_kubeconfig(machine_.disk(), config_, kubeconfig_text())
          .with("write-kubeconfig"));
  TRY(control_.listen(machine_.network(), control::control_path(config_.run_dir)));
  machine_.watch_signals(*this);
  time_->listen(*this);
  address_watch_ = std::make_unique<AddressWatch>(
      AddressWatch::Context{config_, machine_.clock(), machine_.disk(),
                            machine_.queues().queue(port::QueueName::kNodeState), machine_.links(),
                            *store_, *this},
      layout_.node_name, layout_.chosen_address);
  api_vip_ = ApiVip::start(machine_, layout_, member_health_);
  TRY(machine_.watch_links(*this));
  LOG(kInfo, "daemon: started", kv("node", layout_.node_name), kv("api", layout_.local_url));
  port_linux::notify_supervisor("READY=1");
  return {};
}

// Until this server has the cluster's state. Meanwhile its node runs what it can without.
Result<> Server::prepare_store(bool is_first_start) {
  const cluster::DataFormat format =
      TRY(cluster::read_data_format(machine_.disk(), config_.data_dir));
  time_ =
      std::make_unique<cluster::ClusterTime>(config_.data_dir, machine_.clock(), machine_.disk(),
                                             machine_.queues().queue(port::QueueName::kNodeState));
  std::unique_ptr<StandaloneNode> standalone;
  if (!is_first_start) standalone = StandaloneNode::start_from_cache(machine_, config_);
  TRY(cluster::check_for_former_cluster(machine_, machine_.datagrams(), config_));
  if (is_first_start && !config_.join.empty())
    standalone = StandaloneNode::start(machine_, config_);
  std::optional<store::Joining> joining = TRY(cluster::join_as_server(machine_, config_));
  layout_ = TRY(make_layout(config_, machine_.disk(), machine_.links()));
  pool_ = TRY(read_address_pool(config_, &layout_));
  // Without an agent there is no bridge to listen on.
  if (config_.disable_agent) layout_.listen_addresses = {layout_.bind_address};
  TRY(check_new_ranges(config_, layout_, machine_.disk(), machine_.host_network()));
  TRY(load_identity());
  bool is_new = joining.has_value();
  TRY(open_store(std::move(joining), is_new));
  rollback_ = std::make_unique<cluster::RollbackCopy>(
      config_.data_dir, machine_.clock(), machine_.disk(),
      machine_.queues().queue(port::QueueName::kBackups), *time_);
  rollback_->start(is_new ? cluster::DataFormat::kUnrecorded : format, *store_);
  if (!is_new) return {};
  catch_up();
  const std::string store_settings = join({config_.timing, " ", config_.max_store_size});
  if (TRY(adopt_settings())) TRY(load_identity());
  store_settings_differ_ = store_settings != join({config_.timing, " ", config_.max_store_size});
  return {};
}

void Server::start_reports() {
  port::Clock& clock = machine_.clock();
  warnings_ = cluster::warn_about_skipped_keys(*join_client_, clock, config_);
  quarantine_report_ =
      cluster::QuarantineReport::start(*join_client_, clock, machine_.random(), layout_.node_name);
  problems_ = std::make_unique<ProblemReport>(*join_client_, clock, layout_.node_name);
  backups_.report_through(*join_client_);
  ignored_options_ = std::make_unique<cluster::NodeCondition>(*join_client_, clock,
                                                              layout_.node_name, "OptionsIgnored");
  cluster::SettingsKeeper::Listener& listener = *this;
  settings_keeper_ = std::make_unique<cluster::SettingsKeeper>(
      cluster::RecordContext{*store_, clock, machine_.random()}, *join_client_, given_settings_,
      listener);
}

// A damaged one is replaced by what the other servers have.
Result<> Server::open_store(std::optional<store::Joining> joining, bool& is_new) {
  peers_ = std::make_unique<PeerSide>(machine_, layout_, *time_);
  store::StoreOptions options;
  options.entropy = machine_.random().next();
  options.self = peers_->self();
  options.directory = config_.data_dir + "/store";
  options.transport = peers_->transport();
  options.joining = std::move(joining);
  vault_ =
      store::Vault({config_.data_dir + cluster::kSecretsKeyFile, identity_.service_account_key},
                   machine_.disk(), machine_.random());
  TRY(cluster::check_former_servers(machine_, config_, identity_, options));
  TRY(cluster::reset_cluster_if_asked(machine_, config_, identity_, options, vault_));
  const auto open = [&] {
    options.timing = settings_.timing;
    options.bytes_max = settings_.store_bytes_max;
    return store::open_store(options, vault_, machine_.clock(), machine_.disk(),
                             machine_.queues().queue(port::QueueName::kLog),
                             machine_.queues().queue(port::QueueName::kDatabase));
  };
  auto opened = open();
  if (!opened && opened.error().code == Code::kCorrupt && options.transport != nullptr) {
    options.joining =
        TRY(cluster::replace_store(machine_, config_, layout_, identity_, opened.error())
                .with("store"));
    is_new = true;
    TRY(load_identity());  // the others may have rotated the keys
    vault_.use_secret(identity_.service_account_key);
    opened = open();
  }
  if (!opened && opened.error().code == Code::kCorrupt && options.transport == nullptr)
    opened = cluster::without_other_servers(config_, opened.error());
  store_ = TRY(std::move(opened).with("store"));
  if (!is_new && TRY(adopt_settings())) TRY(load_identity());
  if (options.timing.tick != settings_.timing.tick ||
      options.bytes_max != settings_.store_bytes_max) {
    static_cast<void>(store_->close());  // What it could not flush is in the log.
    store_.reset();
    store_ = TRY(open().with("store"));
  }
  backups_.open({*store_, vault_, machine_.clock(), machine_.queues(), config_, layout_.node_name});
  TRY(cluster::check_networks(*store_, machine_.disk(), config_));
  TRY(cluster::finish_joining(machine_.disk(), config_));
  TRY(cluster::check_same_cluster(config_, identity_));
  TRY(cluster::check_wish_to_join(*store_, machine_.disk(), config_));
  time_->start_as_server(*store_, *peers_);
  TRY(peers_->open(store_->membership(), identity_, identity_options_));
  const Networks assumed = layout_.node_cidr;
  node_started_ = know_own_pods();
  if (layout_.node_cidr == assumed || !is_loopback(layout_.bind_address)) return {};
  // A server on loopback also listens on the gateway of its Pods.
  Config with_range = config_;
  with_range.node_cidr = layout_.node_cidr.text();
  layout_ = TRY(make_layout(with_range, machine_.disk(), machine_.links()));
  return load_identity();
}

// A new member knows nothing until the others have told it: nobody is served before.
void Server::catch_up() {
  struct Look final : port::Alarm {
    explicit Look(Server& asked) : server(asked), timer(asked.machine_.clock().timer(*this)) {
      on_alarm(*timer);
    }
    void on_alarm(port::Timer&) override {
      if (server.has_caught_up()) return server.machine_.stop();
      timer->arm(server.machine_.clock().now() + milliseconds(20));
    }
    Server& server;
    std::unique_ptr<port::Timer> timer;
  };
  LOG(kInfo, "daemon: waiting for the cluster state from the leader");
  if (has_caught_up()) return;
  Look look(*this);
  machine_.run();
  node_started_ = !config_.disable_agent;
}

bool Server::has_caught_up() {
  if (!config_.disable_agent) return know_own_pods();
  return store_->get(api::kNamespace, {}, "kube-system") && store_->may_serve_cached();
}

// The first server takes the first part of the pod addresses; the others wait for theirs.
bool Server::know_own_pods() {
  if (config_.disable_agent) return false;
  std::optional<Networks> pods = own_pod_range(*store_, layout_.node_name);
  if (!pods && !config_.node_cidr.empty()) return true;
  if (pods && !config_.node_cidr.empty() && *pods != layout_.node_cidr)
    LOG(kWarn, "daemon: node-cidr is ignored: the Node has another range",
        kv("range", pods->text()));
  const bool founder = store_->membership().standing().self == kFounder;
  const bool recovered = store::first_version_of(store_->membership().cluster()) != 0;
  const bool was_agentless = cluster::is_agentless(*store_, layout_.node_name);
  if (!pods && founder && (recovered || was_agentless))
    pods = cluster::first_free_pod_network(*store_, layout_.cluster_cidr);
  if (!pods) return founder;
  layout_.node_cidr = *pods;
  return true;
}

Result<> Server::start_api() {
  apiserver::ServerOptions options;
  options.token_key_pem = identity_.token_keys;
  options.ca_pem = identity_.ca_bundle;
  options.service_cidr = layout_.service_cidr.text();
  options.pod_cidr = layout_.cluster_cidr.text();
  options.cluster_dns = layout_.cluster_dns.text();
  options.server_address = layout_.advertised;
  options.pool = pool_;
  options.version.platform = join({"linux/", node::architecture()});
  options.version.commit = kSource.commit;
  options.version.build_date = kSource.date;
  api_ = std::make_unique<apiserver::ApiServer>(machine_.clock(), machine_.random(),
                                                machine_.budget(), *store_, std::move(options));
  if (config_.audit_log_maxsize > 0) {
    audit_ = std::make_unique<apiserver::AuditLog>(
        machine_.clock(), machine_.disk(), machine_.queues().queue(port::QueueName::kAuditLog),
        config_.data_dir + "/audit.log", static_cast<size_t>(config_.audit_log_maxsize) << 20);
    api_->use_audit(audit_.get());
  }
  api_->use_zones_of(machine_.disk());
  api_->use_system_cas(machine_.disk(), system_ca_bundles());
  api_->start();
  logs_ = std::make_unique<nodeapi::PodLogRouter>(
      *store_, machine_.clock(), machine_.network(), machine_.random(),
      nodeapi::LogRouterOptions{
          layout_.node_name, is_loopback(layout_.bind_address) ? layout_.bind_address.text() : "",
          identity_.ca_bundle, identity_.kubelet_client});
  usages_ =
      std::make_unique<nodeapi::UsageRouter>(machine_.clock(), machine_.budget().memory, *logs_);
  api_->use_pod_logs(logs_.get());
  api_->use_usages(usages_.get());
  api_->use_agents(logs_.get());
  if (!config_.disable_agent) node_ = std::make_unique<NodeSide>(machine_, config_);
  // The bridge carries an address that a server on loopback listens on.
  if (node_started_) TRY(node_->set_up_links(layout_));
  make_leader_side();
  members_ = std::make_unique<control::MemberDesk>(store_->membership(), *peers_, machine_.clock(),
                                                   control_);
  return serve_https();
}

Result<> Server::serve_https() {
  using apiserver::LocalClient;
  using apiserver::LocalUser;
  join_client_ =
      std::make_unique<LocalClient>(*api_, LocalUser{"system:apiserver", {"system:masters"}});
  mending_ = std::make_unique<cluster::StoreMending>(cluster::StoreMending::Parts{
      machine_, *store_, *join_client_, config_.data_dir + "/store", layout_.node_name, failure_});
  store_failure_ = std::make_unique<StoreFailureWatch>(StoreFailureWatch::Parts{
      machine_, store_->membership(), identity_, config_, failure_, moved_});
  kubeconfigs_ = std::make_unique<cluster::KubeconfigExpiry>(
      cluster::RecordContext{*store_, machine_.clock(), machine_.random()}, *time_, identity_,
      settings_.certificate_life);
  cluster::JoinTerms terms;
  terms.server_names = layout_.server_names;
  terms.cluster_cidr = layout_.cluster_cidr.text();
  terms.service_cidr = layout_.service_cidr.text();
  terms.cluster_dns = layout_.cluster_dns.text();
  terms.cluster_domain = config_.cluster_domain;
  terms.own_address = layout_.advertised;
  terms.certificate_life = settings_.certificate_life;
  tunnels_ = std::make_unique<nodeapi::TunnelServer>(*api_, *join_client_, machine_.clock());
  dialer_ = std::make_unique<nodeapi::NodeDialer>(
      nodeapi::NodeDialer::Context{*store_, store_->membership(), *tunnels_, machine_.clock(),
                                   machine_.network(), machine_.random(), identity_});
  logs_->use_dialer(*dialer_);
  join_site_ = std::make_unique<cluster::JoinSite>(
      *tunnels_, *join_client_,
      cluster::RecordContext{*store_, machine_.clock(), machine_.random()}, machine_.budget().joins,
      identity_, std::move(terms));
  if (peers_->transport() != nullptr) {
    admission_ = std::make_unique<cluster::MemberAdmission>(store_->membership(), machine_.clock(),
                                                            identity_, vault_);
    join_site_->admit_servers_by(admission_.get());
  }
  http_ = std::make_unique<http::Server>(machine_.clock(), machine_.budget(), *join_site_);
  TRY(use_certificates());
  for (const Ip4 address : layout_.listen_addresses) {
    TRY(http_->listen(machine_.network(), {address.text(), layout_.port}));
  }
  return {};
}

// Other servers ask here for the logs of this node's pods; one on loopback only itself, which may
// find the port taken by another server of this machine.
Result<> Server::serve_logs() {
  log_site_ = std::make_unique<nodeapi::LogSite>(
      *join_client_, machine_.clock(), machine_.budget(),
      nodeapi::AuthOptions{layout_.node_name, nodeapi::ClientCertificates::kUnlessRevoked});
  log_server_ = std::make_unique<http::Server>(machine_.clock(), machine_.budget(), *log_site_);
  TRY(use_certificates());
  Result<> listening =
      log_server_->listen(machine_.network(), {layout_.bind_address.text(), api::kAgentPort});
  if (listening || !is_loopback(layout_.bind_address)) return listening;
  LOG(kInfo, "daemon: cannot listen on the kubelet port; the node proxy is unavailable",
      kv("error", listening.error().message));
  return {};
}

// The controllers publish the bundle and sign with its first CA.
void Server::make_leader_side() {
  leader_.reset();
  leader_bundle_ = identity_.ca_bundle;
  leader_ = std::make_unique<LeaderSide>(machine_, *store_, *api_, *usages_,
                                         LeaderOptions{layout_.node_name,
                                                       {identity_.ca_key_pem, identity_.ca_bundle},
                                                       layout_.cluster_cidr.text(),
                                                       settings_.profiles,
                                                       config_.load_balancer == "nodes",
                                                       config_.disable_agent,
                                                       pool_,
                                                       machine_.budget().request_bytes_max / 2});
}

Result<> Server::start_credentials() {
  cluster::ServerRecordOptions options{
      layout_.node_name, {}, !config_.tls_san.empty(), config_.disable_agent};
  // A token agreed on beforehand, so that a whole cluster starts with the same words everywhere.
  const bool founder = store_->membership().standing().self == kFounder;
  if (!config_.token.empty() && config_.join.empty() && founder)
    options.first_token = TRY(pki::parse_join_token(config_.token));
  const cluster::CredentialContext context{{*store_, machine_.clock(), machine_.random()},
                                           *join_client_,
                                           vault_,
                                           identity_,
                                           identity_options_,
                                           updater_,
                                           *time_,
                                           *this};
  if (!node_started_)
    own_node_ = std::make_unique<cluster::ServerNode>(*join_client_, machine_.clock(),
                                                      layout_.node_name, !config_.disable_agent);
  records_ = std::make_unique<cluster::ServerRecords>(context, std::move(options));
  join_tokens_ = std::make_unique<cluster::JoinTokenCorrection>(*join_client_, machine_.clock());
  join_site_->await_token_of(records_.get());
  credentials_ = std::make_unique<control::CredentialHandler>(context, control_);
  reboots_ = std::make_unique<control::RebootHandler>(
      context, control_,
      control::RebootHandler::Self{layout_.node_name, control::read_boot_id(machine_.disk()),
                                   !config_.disable_agent});
  return {};
}

void Server::start_search(bool is_first_start) {
  store::Membership& membership = store_->membership();
  search_responder_ =
      std::make_unique<cluster::SearchResponder>(membership, *store_, identity_, layout_.port);
  peers_->use_responder(search_responder_.get());
  former_cluster_ = std::make_unique<cluster::FormerClusterWatch>(
      cluster::FormerClusterWatch::Parts{machine_, machine_.datagrams(), membership, *join_client_,
                                         *join_site_, identity_, config_, is_first_start, moved_});
  peers_->report_callers_to(former_cluster_.get());
}

Result<> Server::start_node() {
  using apiserver::LocalClient;
  using apiserver::LocalUser;
  node_started_ = true;
  proxy_client_ = std::make_unique<LocalClient>(*api_, LocalUser{"system:kube-proxy", {}});
  node_client_ = std::make_unique<LocalClient>(
      *api_, LocalUser{join({"system:node:", layout_.node_name}), {"system:nodes"}});
  confirmation_ = std::make_unique<StateConfirmation>(*store_, machine_.clock());
  const bool is_confirmed = confirmation_->ask();
  TRY(node_->start(layout_, {*node_client_, *proxy_client_, *proxy_client_, member_health_},
                   {true, is_confirmed}));
  confirmation_->tell(*node_->agent());
  logs_->use_local(node_->agent());
  usages_->use_local(node_->agent());
  api_->use_pod_streams(node_->agent());
  if (!config_.disable_image_sharing)
    log_site_->share_images(make_image_handler(machine_, *node_client_, *node_->agent(),
                                               layout_.node_name, identity_.ca_bundle,
                                               identity_.kubelet_client));
  images_.open(node_->agent()->images());
  log_site_->open(*node_->agent());
  node_cache_ = std::make_unique<cluster::NodeCache>(
      cluster::NodeCache::Context{*store_, vault_, machine_.clock(), machine_.disk(),
                                  machine_.queues().queue(port::QueueName::kNodeState)},
      config_.data_dir, layout_.node_name);
  return {};
}

void Server::on_change(const api::Change& change) {
  if (address_watch_) address_watch_->observe(change);
  const bool own =
      &change.after->kind() == &api::kNode && change.after->name() == layout_.node_name;
  if (own) machine_.clock().at_turn_end(*this);
}

void Server::on_turn_end() {
  if (node_started_) return follow_pod_range();
  if (!know_own_pods()) return;
  const BlockingScope blocking(BlockingReason::kStartUp);
  Result<> begun = node_->set_up_links(layout_);
  if (begun) begun = start_node();
  if (begun) return;
  failure_ = begun.error();
  machine_.stop();
}

void Server::follow_pod_range() {
  if (!moved_ && has_other_pod_range(*store_, layout_)) restart();
}

// Within this process. Pods go on.
void Server::restart() {
  if (farewell_ != nullptr || is_stopped_) return;
  moved_ = true;
  if (!hand_over()) stop();
}

void Server::on_signal(int signal) {
  if (signal == kHangUp) return;  // nothing is read again yet; a hang-up must not end the daemon
  LOG(kInfo, "daemon: stopping; Pods keep running", kv("signal", signal));
  port_linux::notify_supervisor("STOPPING=1");
  if (!hand_over()) stop();
}

// Who led is not missed if another leads before it goes. A second signal does not wait.
bool Server::hand_over() {
  store::Membership& membership = store_->membership();
  const store::Standing now = membership.standing();
  const store::Standing::Lag* heir = nullptr;
  for (const store::Standing::Lag& each : now.members) {
    const auto& all = membership.members();
    const bool votes = std::ranges::any_of(all, [&](const store::Member& member) {
      return member.id == each.id && member.role == store::MemberRole::kVoter;
    });
    if (!votes || !each.active || each.id == now.self) continue;
    if (heir == nullptr || each.match > heir->match) heir = &each;
  }
  if (heir == nullptr || farewell_ != nullptr) return false;
  farewell_ = machine_.clock().timer(*this);
  farewell_->arm(machine_.clock().now() + kFarewell);
  membership.transfer(heir->id, *this);
  return true;
}

void Server::on_membership(Result<>) {
  stop();
}

void Server::on_alarm(port::Timer& timer) {
  if (&timer == renewal_.get()) return renew();
  stop();
}

// Certificates, Node and members all name the address: with another one the daemon begins anew, and
// pods go on.
void Server::on_links_changed() {
  if (node_) node_->on_links_changed();
  if (api_vip_) api_vip_->on_host_changed();
  address_watch_->check();
}

void Server::on_address_changed() {
  moved_ = true;
  stop();
}

void Server::stop() {
  if (std::exchange(is_stopped_, true)) return;
  const BlockingScope blocking(BlockingReason::kShutdown);
  if (farewell_) farewell_->disarm();
  api_vip_.reset();
  node_cache_.reset();
  manifests_->stop();
  http_->stop_accepting();
  api_->stop();
  leader_->stop();
  if (audit_) audit_->flush();
  const Result<> closed = store_->close();
  if (!closed)
    LOG(kError, "daemon: cannot close the store cleanly", kv("error", closed.error().message));
  machine_.stop();
}

}  // namespace coracle::daemon
