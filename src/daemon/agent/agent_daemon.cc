// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/agent_daemon.h"

#include <algorithm>

#include "api/network/agent_link.h"
#include "api/ports.h"
#include "base/blocking.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "cluster/instance_book.h"
#include "cluster/join/join.h"
#include "cluster/join/join_addresses.h"
#include "cluster/node_identity.h"
#include "cluster/recovery/data_format.h"
#include "cluster/startup/node_name.h"
#include "cluster/time/clock_problem.h"
#include "config/node_taints.h"
#include "control/agent_status.h"
#include "control/health.h"
#include "daemon/image_sharing.h"
#include "port/save.h"

namespace coracle::daemon {

namespace {

constexpr int kHangUp = 1;                  // SIGHUP; daemon includes no OS headers
constexpr Duration kPatience = seconds(2);  // then pods start from memory
constexpr Duration kAskAgain = seconds(2);
constexpr size_t kServersMax = 16;

bool same_servers(const std::vector<port::Endpoint>& a, const std::vector<port::Endpoint>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const port::Endpoint& x, const port::Endpoint& y) {
                      return x.host == y.host && x.port == y.port;
                    });
}

}  // namespace

AgentDaemon::AgentDaemon(port_linux::Machine& machine, Config config)
    : machine_(machine),
      config_(std::move(config)),
      patience_(machine.clock().timer(*this)),
      control_(*this),
      images_(control_) {}

AgentDaemon::~AgentDaemon() {
  machine_.clock().cancel_turn_end(*this);
  images_.close();
  log_server_.reset();  // before what it reads from
  node_.reset();
}

Result<> AgentDaemon::start() {
  TRY(check_network_options(config_));
  TRY(check_data_directory(config_.data_dir, machine_.disk()));
  TRY(machine_.disk().make_directories(config_.run_dir, 0755));
  if (TRY(cluster::read_data_format(machine_.disk(), config_.data_dir)) !=
      cluster::DataFormat::kCurrent)
    cluster::record_data_format(machine_.disk(), config_.data_dir);
  time_ =
      std::make_unique<cluster::ClusterTime>(config_.data_dir, machine_.clock(), machine_.disk(),
                                             machine_.queues().queue(port::QueueName::kNodeState));
  time_->start_as_agent();
  if (!is_server_ && !machine_.disk().stat(config_.data_dir + "/memory"))
    standalone_ = StandaloneNode::start(machine_, config_);
  const bool is_foreign = !is_server_ && cluster::joins_by_kubeconfig(config_, machine_.disk());
  client::RemoteOptions options = TRY(is_foreign ? read_kubeconfig() : read_identity());
  const client::RemotePorts ports{machine_.clock(), machine_.network(), machine_.random(),
                                  machine_.disk(),
                                  machine_.queues().queue(port::QueueName::kNodeState)};
  options.has_devices = !config_.device.empty();
  options.memory_budget = machine_.budget().memory.capacity();
  client_ = std::make_unique<client::RemoteClient>(ports, std::move(options));
  const Result<> memory = client_->remember();
  remembered_ = static_cast<bool>(memory);
  remembered_range_ = own_pod_range(client_->state(), layout_.node_name);
  if (!memory && memory.error().code != Code::kNotFound) {
    LOG(kWarn, "daemon: cannot read the offline cache", kv("error", memory.error().message));
    if (!standalone_) standalone_ = StandaloneNode::start(machine_, config_);
  }
  policy_peers_ = std::make_unique<client::PolicyPeers>(
      client::PolicyPeers::Context{*client_, machine_.clock(), machine_.disk(),
                                   machine_.queues().queue(port::QueueName::kNodeState),
                                   is_foreign},
      config_.data_dir + "/policy-peers");
  node_ = std::make_unique<NodeSide>(machine_, config_);
  client_->subscribe(*this);
  if (is_foreign) TRY(listen_for_logs(foreign_->serving_tls()));
  TRY(is_foreign ? connect_to_foreign() : connect_to_servers());
  warnings_ = cluster::warn_about_skipped_keys(*client_, machine_.clock(), config_);
  problems_ = std::make_unique<ProblemReport>(*client_, machine_.clock(), layout_.node_name);
  patience_->arm(machine_.clock().now() + kPatience);
  address_watch_ = std::make_unique<AddressWatch>(
      AddressWatch::Context{config_, machine_.clock(), machine_.disk(),
                            machine_.queues().queue(port::QueueName::kNodeState), machine_.links(),
                            client_->state(), *this},
      layout_.node_name, layout_.chosen_address);
  TRY(machine_.watch_links(*this));
  TRY(control_.listen(machine_.network(), control::control_path(config_.run_dir)));
  machine_.watch_signals(*this);
  time_->listen(*this);
  LOG(kInfo, "daemon: agent started", kv("node", layout_.node_name),
      kv("servers", is_foreign ? size_t{1} : identity_.servers.size()));
  port_linux::notify_supervisor("READY=1");
  return {};
}

Result<> AgentDaemon::connect_to_servers() {
  tunnel_ = std::make_unique<nodeapi::AgentTunnel>(
      nodeapi::AgentTunnel::Context{client_->state(), machine_.clock(), machine_.network()},
      layout_.node_name);
  cluster::RenewalListener& renewals = *this;
  renewal_ = std::make_unique<cluster::CertificateRenewal>(machine_.clock(), machine_.network(),
                                                           machine_.random(), renewals);
  if (config_.metered) renewal_->check_seldom();
  TRY(use_certificate());
  cluster::AgentRotation::Owner& owner = *this;
  rotation_ = std::make_unique<cluster::AgentRotation>(*client_, machine_.clock(),
                                                       layout_.node_name, owner);
  look_ = machine_.clock().timer(*this);
  look_soon();
  client_->start(*this);
  return {};
}

void AgentDaemon::end_with(Error error) {
  failure_ = std::move(error);
  machine_.stop();
}

// --- Who we are

Result<client::RemoteOptions> AgentDaemon::read_identity() {
  if (!is_server_) TRY(know_identity());
  TRY(apply_identity());
  return client::RemoteOptions{layout_.node_name,
                               identity_.servers,
                               is_server_ ? "" : config_.data_dir + "/memory",
                               {std::string(cluster::kInstanceHeader), instance()},
                               api::agent_heartbeat(config_.metered)};
}

void AgentDaemon::use_identity(cluster::AgentIdentity identity) {
  identity_ = std::move(identity);
  is_server_ = true;
}

Result<> AgentDaemon::know_identity() {
  const std::string path = cluster::agent_identity_path(config_.data_dir);
  Result<cluster::AgentIdentity> known = cluster::read_agent_identity(machine_.disk(), path);
  if (!known && known.error().code != Code::kNotFound) return known.error();
  const std::string name = TRY(find_node_name(config_, machine_.disk()));
  if (known && known->node_name != name && !config_.node_name.empty())
    return fail(Code::kBadRequest,
                join({"this device has joined as \"", known->node_name, "\"; to join as \"", name,
                      "\", remove ", path, " and start with --join and --token"}));
  if (known) {
    identity_ = std::move(*known);
    saved_bundle_ = identity_.authority_pem;
    TRY(cluster::rejoin_if_refused(machine_, config_, identity_));
  } else {
    // What makes no sense is refused before a token is used.
    TRY(make_layout(config_, machine_.disk(), machine_.links()));
    identity_ = TRY(cluster::join_as_agent(machine_, config_, name));
    LOG(kInfo, "daemon: joined", kv("node", name), kv("server", config_.join));
  }
  ++identity_.starts;
  // An agent that has joined runs on a full or read-only disk, to make room or to report it.
  Result<> saved = save_identity();
  if (saved) saved = cluster::forget_joining_key(machine_.disk(), config_);
  if (!saved && !known) return saved;
  if (!saved) LOG(kWarn, "daemon: cannot record this start", kv("error", saved.error().message));
  return {};
}

Result<> AgentDaemon::apply_identity() {
  config_.node_name = identity_.node_name;
  cluster::save_node_name(machine_.disk(), config_);
  static_cast<ClusterNetworks&>(config_) = identity_;
  config_.node_cidr.clear();
  layout_ = TRY(make_layout(config_, machine_.disk(), machine_.links()));
  return {};
}

std::string AgentDaemon::instance() {
  if (is_server_) return {};
  char draw[8];
  machine_.random().fill(draw, sizeof draw);
  return join({std::to_string(identity_.starts), "-", hex({draw, sizeof draw})});
}

Result<> AgentDaemon::save_identity() {
  if (is_server_) return {};
  TRY(machine_.disk()
          .replace_file(cluster::agent_identity_path(config_.data_dir),
                        cluster::agent_identity_text(identity_), 0600)
          .with("cannot save the keys and certificates"));
  saved_bundle_ = identity_.authority_pem;
  return {};
}

void AgentDaemon::save_identity_later(std::string_view failure) {
  if (is_server_) return rotation_->check();
  const auto on_saved = [this, failure, bundle = identity_.authority_pem](const Result<>& saved) {
    if (saved)
      saved_bundle_ = bundle;
    else
      LOG(kError, failure, kv("error", saved.error().message));
    rotation_->check();
  };
  machine_.queues()
      .queue(port::QueueName::kNodeState)
      .submit(saves_,
              port::make_save_job(machine_.disk(), cluster::agent_identity_path(config_.data_dir),
                                  cluster::agent_identity_text(identity_), on_saved));
}

void AgentDaemon::renew_pod_tokens() {
  if (node_->agent() != nullptr) node_->agent()->renew_tokens();
}

bool AgentDaemon::is_renewing_pod_tokens() const {
  return node_->agent() != nullptr && node_->agent()->is_renewing_tokens();
}

Result<> AgentDaemon::use_certificate() {
  http::TlsClientOptions tls;
  tls.ca_pem = identity_.authority_pem;
  tls.certificate_pem = identity_.own.certificate_pem;
  tls.key_pem = identity_.own.key_pem;
  tls.server_name = "kubernetes";
  tls.server_subject = cluster::kApiServerSubject;
  tls.http2 = true;
  tls.ignore_dates = true;
  client_->use_tls(TRY(http::make_tls_client(tls, machine_.random()).with("cannot configure TLS")));
  renewal_->watch(identity_, is_server_ ? "" : layout_.node_ip.text());
  http::TlsServerOptions serving;
  serving.certificate_pem = identity_.own.certificate_pem;
  serving.key_pem = identity_.own.key_pem;
  serving.client_ca_pem = identity_.authority_pem;
  serving.ignore_dates = true;  // of client certificates, only that of the servers counts
  return listen_for_logs(serving);
}

Result<> AgentDaemon::listen_for_logs(const http::TlsServerOptions& tls) {
  auto context = TRY(http::make_tls_server(tls, machine_.random()).with("cannot configure TLS"));
  if (log_server_ != nullptr) {
    log_server_->use_tls(std::move(context));
    return {};
  }
  log_site_ = std::make_unique<nodeapi::LogSite>(
      *client_, machine_.clock(), machine_.budget(),
      nodeapi::AuthOptions{layout_.node_name, foreign_
                                                  ? nodeapi::ClientCertificates::kAllReviewed
                                                  : nodeapi::ClientCertificates::kServersOnly});
  log_server_ = std::make_unique<http::Server>(machine_.clock(), machine_.budget(), *log_site_);
  log_server_->use_tls(std::move(context));
  TRY(log_server_->listen(machine_.network(), {config_.bind_address, api::kAgentPort}));
  return tunnel_ ? tunnel_->serve_kubelet_by(*log_server_) : Result<>();
}

Result<> AgentDaemon::on_renewed(std::string_view answer) {
  json::Tree tree;
  const json::Node said = TRY(tree.parse(answer));
  TRY(cluster::take_join_answer(identity_, said));
  TRY(use_certificate());
  LOG(kInfo, "daemon: certificate renewed");
  save_identity_later("daemon: cannot save the certificate");  // A restart would renew it again.
  return {};
}

void AgentDaemon::on_servers(const std::vector<port::Endpoint>& servers) {
  if (servers.size() > kServersMax || same_servers(servers, identity_.servers)) return;
  identity_.servers = servers;
  renewal_->use_servers(servers);
  save_identity_later("daemon: cannot save the server list");
}

// --- The node

void AgentDaemon::on_change(const api::Change& change) {
  if (address_watch_) address_watch_->observe(change);
  const bool own =
      &change.after->kind() == &api::kNode && change.after->name() == layout_.node_name;
  if (own || (&change.after->kind() == &api::kService && change.after->name() == "kubernetes"))
    clock_end();
}

int64_t AgentDaemon::wanted_vxlan_port() const {
  const Result<Config> wanted =
      cluster::with_settings(config_, cluster::agent_settings(client_->state()));
  return wanted ? wanted->vxlan_port : config_.vxlan_port;
}

// The node's network is built once, so another range or port needs a new start. Pods go on.
void AgentDaemon::follow_cluster() {
  if (!client_->complete() || moved_) return;
  if (!has_other_pod_range(client_->state(), layout_) && wanted_vxlan_port() == config_.vxlan_port)
    return;
  moved_ = true;
  machine_.stop();
}

void AgentDaemon::on_links_changed() {
  node_->on_links_changed();
  if (standalone_) standalone_->on_links_changed();
  address_watch_->check();
}

void AgentDaemon::on_address_changed() {
  moved_ = true;
  machine_.stop();
}

void AgentDaemon::on_connection(bool up) {
  policy_peers_->use_channel(client_->channel());
  connected_ = up;
  if (foreign_) return;
  tunnel_->use_channel(client_->channel());
  beacon_.reset();
  look_->disarm();
  if (!up) look_soon();
  if (!up && client_->was_rejected()) renewal_->check_now();  // the cluster time may have stepped
  if (up) rotation_->check();
}

void AgentDaemon::on_time_step(Duration) {
  if (foreign_) return foreign_->on_time_step();
  renewal_->check_now();
}

void AgentDaemon::look_soon() {
  look_backoff_.reset();
  look_->arm(machine_.clock().now() + look_backoff_.next());
}

// Where the servers are if none is where it was.
void AgentDaemon::look_for_servers() {
  if (look_backoff_.delay() > look_backoff_.after(1)) renewal_->check_now();
  look_->arm(machine_.clock().now() + look_backoff_.next());
  // A name in `join` may lead to a new address, also beyond this link.
  const auto named = cluster::parse_join_addresses(config_.join);
  if (named && ++looks_ % 2 == 0) client_->call((*named)[looks_ / 2 % named->size()]);
  cluster::BeaconListener& finds = *this;
  cluster::BeaconOptions options;
  options.authority_pem = identity_.authority_pem;
  auto made = cluster::Beacon::open(options, machine_.datagrams(), machine_.links(), finds);
  if (!made) return;
  beacon_ = std::move(*made);
  beacon_->call();
}

void AgentDaemon::on_found(uint64_t, const port::Endpoint& server) {
  if (client_->call(server))
    LOG(kInfo, "daemon: discovered a server", kv("server", cluster::endpoint_text(server)));
}

void AgentDaemon::on_alarm(port::Timer& timer) {
  if (&timer == look_.get()) return look_for_servers();
  patience_over_ = true;
  asked_ = false;
  try_to_start_node();
}

// What the servers say is better than memory, but only for a moment worth waiting for.
void AgentDaemon::try_to_start_node() {
  if (node_->agent() != nullptr && client_->complete()) node_->agent()->confirm();
  if (client_->complete() && quarantine_report_ == nullptr) {
    quarantine_report_ = cluster::QuarantineReport::start(*client_, machine_.clock(),
                                                          machine_.random(), layout_.node_name);
  }
  if (started_) return follow_cluster();
  if (!client_->complete() && !(remembered_ && patience_over_)) return;
  const api::ObjectRef own = client_->state().get(api::kNode, {}, layout_.node_name);
  const std::optional<Networks> pods = own_pod_range(client_->state(), layout_.node_name);
  if (own && !pods && foreign_ && !std::exchange(lacks_pod_cidr_, true))
    LOG(kInfo, "daemon: waiting for the Node's spec.podCIDR");
  if (!pods) return own ? void() : ask_for_node();
  if (remembered_range_ && *remembered_range_ != *pods) log_range_change(*remembered_range_, *pods);
  started_ = true;
  patience_->disarm();
  if (const Result<> begun = start_node(*pods); !begun) end_with(begun.error());
}

// It was there when this device joined; somebody has deleted it since.
void AgentDaemon::ask_for_node() {
  if (asked_ || !client_->complete()) return;
  asked_ = true;
  api::Call call;
  call.key = {&api::kNode, {}, layout_.node_name};
  call.body = cluster::new_node_body(layout_.node_name, {}, *node_taints_json(config_.node_taint));
  client_->submit(std::move(call), *this, 0);
  patience_->arm(machine_.clock().now() + kAskAgain);
}

void AgentDaemon::on_answer(uint64_t, Result<api::ObjectRef> answer) {
  if (!answer && answer.error().code != Code::kAlreadyExists)
    log_api_error("daemon: cannot register the Node", answer.error());
}

Result<> AgentDaemon::start_node(const Networks& pods) {
  const BlockingScope blocking(BlockingReason::kStartUp);
  if (foreign_) TRY(check_foreign_networks(pods));
  standalone_.reset();
  layout_.node_cidr = pods;
  config_.vxlan_port = wanted_vxlan_port();
  if (!is_server_) {
    ignored_options_ = std::make_unique<cluster::NodeCondition>(
        *client_, machine_.clock(), layout_.node_name, "OptionsIgnored");
    ignored_options_->set(cluster::ignored_options(given_settings_, config_));
  }
  TRY(node_->set_up_links(layout_));
  TRY(node_->start(layout_, {*client_, *client_, *policy_peers_, *this},
                   {false, client_->complete(), foreign_ != nullptr}));
  if (client_->complete()) node_->agent()->confirm();
  if (!config_.disable_image_sharing && !foreign_)
    log_site_->share_images(make_image_handler(machine_, *client_, *node_->agent(),
                                               layout_.node_name, identity_.authority_pem,
                                               identity_.own));
  images_.open(node_->agent()->images());
  log_site_->open(*node_->agent());
  LOG(kInfo, "daemon: node started", kv("pods", pods.text()),
      kv("from", client_->complete() ? "server" : "memory"));
  return {};
}

Result<std::string> AgentDaemon::health() {
  if (!connected_ || !client_->complete())
    return fail(Code::kUnavailable, "this agent is not connected to a server");
  TRY(node_->check_runtime());
  TRY(control::check_node_health(client_->state(), layout_.node_name,
                                 control::read_boot_id(machine_.disk())));
  return std::string();
}

std::string AgentDaemon::clock_status() {
  const std::optional<Wall> known = renewal_ ? renewal_->cluster_time() : std::nullopt;
  if (!known) return cluster::clock_status_text(machine_.clock().trusted(), time_->problem());
  const std::string problem = cluster::describe_clock_difference(machine_.clock().wall(), *known);
  if (!problem.empty()) renewal_->check_now();  // the cluster time may have been the wrong one
  return cluster::clock_status_text(*known, problem);
}

std::string AgentDaemon::status() {
  client::Connection now = client_->connection();
  if (foreign_ && (!foreign_->has_client_certificate() || now.is_refused))
    now.problem = foreign_->problem();
  else if (lacks_pod_cidr_ && !started_ && now.problem.empty())
    now.problem =
        "the Node has no spec.podCIDR; kube-controller-manager needs --allocate-node-cidrs";
  const control::AgentFacts facts{layout_.node_name,  now.server,  now.is_up,
                                  now.is_refused,     now.problem, config_.data_dir,
                                  foreign_ != nullptr};
  return control::agent_status(facts, client_->state());
}

void AgentDaemon::on_command(uint64_t token, const std::vector<std::string>& words) {
  if (words.size() == 1 && words[0] == control::kHealthCommand)
    return control_.answer(token, health());
  if (!words.empty() && words[0] == "reboot")
    return control_.answer(token, std::string());  // no lock
  if (words.size() == 1 && words[0] == control::kAgentStatusCommand)
    return control_.answer(token, status());
  if (images_.take(token, words) || stops_.take(token, words, agent())) return;
  if (words.size() == 1 && words[0] == "clock") return control_.answer(token, clock_status());
  control_.answer(token, fail(Code::kBadRequest, std::string(control::kUnknownToAgent)));
}

void AgentDaemon::on_signal(int signal) {
  if (signal == kHangUp) return;  // configuration is read at the start only
  LOG(kInfo, "daemon: stopping; Pods keep running", kv("signal", signal));
  port_linux::notify_supervisor("STOPPING=1");
  machine_.stop();
}

}  // namespace coracle::daemon
