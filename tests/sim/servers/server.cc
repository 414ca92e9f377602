// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/server.h"

#include <utility>

#include "api/pod_cidrs.h"
#include "apiserver/local_client.h"
#include "apiserver/server.h"
#include "base/bytes.h"
#include "cluster/join/join_site.h"
#include "cluster/join/member_admission.h"
#include "cluster/join/server_join.h"
#include "cluster/join/token_join.h"
#include "cluster/recovery/cluster_reset.h"
#include "cluster/recovery/quorum_probe.h"
#include "daemon/server/leader_side.h"
#include "daemon/server/state_confirmation.h"
#include "tests/sim/servers/api_client.h"

namespace coracle::sim {
namespace {

constexpr Duration kCertificateLife = seconds(int64_t{365} * 86'400);
// A small log, so that a server that misses a few writes needs a snapshot.
constexpr size_t kSegmentBytes = 64 * 1024;
constexpr size_t kSegments = 4;

struct NoUsages final : api::Usages {
  Handle ask_usage(const std::string&, Callback<Result<api::NodeUsage>>) override { return {}; }
};

}  // namespace

// Destroyed in reverse, without an orderly stop.
struct Server::Daemon {
  std::unique_ptr<port::JobQueue> log_queue;
  std::unique_ptr<port::JobQueue> database_queue;
  std::unique_ptr<PeerTransport> transport;
  std::unique_ptr<ClockReports::Port> clock_reports;
  store::Vault vault;
  std::unique_ptr<store::Store> store;
  std::unique_ptr<apiserver::ApiServer> api;
  std::unique_ptr<apiserver::LocalClient> node_client;
  std::unique_ptr<apiserver::LocalClient> join_client;
  NoUsages usages;
  std::unique_ptr<daemon::LeaderSide> leader;
  std::unique_ptr<daemon::StateConfirmation> confirmation;
  std::unique_ptr<cluster::MemberAdmission> admission;
  std::unique_ptr<cluster::JoinSite> join_site;
  std::unique_ptr<http::Server> http;
};

Server::Server(port_sim::World& world,
               PeerNet& net,
               ClockReports& clock_reports,
               Ledger& ledger,
               Findings& findings,
               const std::string& name)
    : Device(world, ledger, findings, name),
      net_(net),
      clock_reports_(clock_reports) {}

Server::~Server() {
  kill();
}

store::Store& Server::store() {
  return *daemon_->store;
}

Result<> Server::start() {
  start_cluster_time();
  if (TRY(cluster::plan_server_start(disk(), config_)) == cluster::ServerStart::kJoin) {
    cluster::TokenJoin request(*this, config_);
    const cluster::Application application = TRY(cluster::prepare_server_join(*this, config_));
    const cluster::JoinAnswer answer = TRY(
        await<cluster::JoinAnswer>([&](auto done) { return request.start(application, done); }));
    TRY(cluster::keep_welcome(disk(), config_, answer.text));
  }
  std::optional<store::Joining> joining = TRY(cluster::load_membership(*this, config_));
  if (joining) member_ = joining->member;
  layout_ = TRY(make_layout(config_, disk(), links()));
  TRY(load_identity());
  Result<> started = open_store(std::move(joining));
  if (started) started = start_api();
  if (started) started = serve_https();
  if (started) started = start_node();
  if (started) time_steps_ = time_->subscribe_to_steps({this, &Server::on_time_step});
  if (!started) kill();
  return started;
}

Result<> Server::load_identity() {
  const cluster::IdentityOptions options{config_.data_dir + "/pki", layout_.server_names,
                                         layout_.server_addresses, kCertificateLife};
  const std::string before = identity_.server.certificate_pem + identity_.ca_pem;
  identity_ = TRY(cluster::load_or_make_identity(options, disk(), random(), clock().trusted()));
  if (identity_.server.certificate_pem + identity_.ca_pem != before) tls_.reset();
  return {};
}

void Server::on_time_step(Duration) {
  if (load_identity()) ASSERT(use_certificate());
}

Result<> Server::open_store(std::optional<store::Joining> joining) {
  auto daemon = std::make_unique<Daemon>();
  daemon->log_queue = machine_.create_queue();
  daemon->database_queue = machine_.create_queue();
  daemon->vault =
      store::Vault({config_.data_dir + cluster::kSecretsKeyFile, identity_.service_account_key},
                   disk(), random());
  store::StoreOptions options;
  options.directory = config_.data_dir + "/store";
  options.segment_bytes = kSegmentBytes;
  options.segments = kSegments;
  options.entropy = random().next();
  options.self.name = name();
  options.self.addresses = {machine_.address() + ":6444"};
  options.self.api_address = layout_.advertised;
  options.joining = std::move(joining);
  if (config_.cluster_reset) member_ = 1;
  daemon->transport = std::make_unique<PeerTransport>(net_, member_);
  options.transport = daemon->transport.get();
  cluster::QuorumProbe probe(*this);
  const auto others = cluster::servers_to_probe_for_reset(disk(), config_, options);
  const std::string alive =
      TRY(await<std::string>([&](auto done) { return probe.start(others, identity_, done); }));
  TRY(cluster::reset_cluster_if_asked(*this, config_, alive, options, daemon->vault));
  daemon->store = TRY(store::open_store(options, daemon->vault, clock(), disk(), *daemon->log_queue,
                                        *daemon->database_queue));
  TRY(cluster::finish_joining(disk(), config_));
  if (!machine_.disk().platter().powered()) return fail(Code::kIo, "the power failed");
  daemon_ = std::move(daemon);
  daemon_->clock_reports = std::make_unique<ClockReports::Port>(clock_reports_, member_, *time_);
  time_->start_as_server(store(),
                         {&*daemon_->clock_reports, &ClockReports::Port::send_clock_report});
  if (config_.cluster_reset) ledger_.restart_from(store());
  ledger_.read_replayed(store());
  subscription_ += store().subscribe({&ledger_, &Ledger::on_change});
  subscription_ += store().subscribe({this, &Server::on_change});
  return {};
}

Result<> Server::start_api() {
  apiserver::ServerOptions options;
  options.token_key_pem = identity_.service_account_key;
  options.ca_pem = identity_.ca_pem;
  options.service_cidr = layout_.service_cidr.text();
  options.pod_cidr = layout_.cluster_cidr.text();
  options.server_address = layout_.advertised;
  daemon_->api = std::make_unique<apiserver::ApiServer>(clock(), random(), machine_.budget(),
                                                        store(), std::move(options));
  daemon_->api->start();
  daemon_->leader = std::make_unique<daemon::LeaderSide>(
      *this, store(), *daemon_->api, daemon_->usages,
      daemon::LeaderOptions{
          name(), {identity_.ca_key_pem, identity_.ca_pem}, layout_.cluster_cidr.text()});
  daemon_->leader->start();
  return {};
}

Result<> Server::serve_https() {
  daemon_->join_client = std::make_unique<apiserver::LocalClient>(
      *daemon_->api, apiserver::LocalUser{"system:apiserver", {"system:masters"}});
  cluster::JoinTerms terms;
  static_cast<ClusterNetworks&>(terms) = config_;
  terms.own_address = layout_.advertised;
  terms.certificate_life = kCertificateLife;
  daemon_->join_site = std::make_unique<cluster::JoinSite>(
      *daemon_->api, *daemon_->join_client, cluster::RecordContext{store(), clock(), random()},
      machine_.budget().joins, identity_, std::move(terms));
  daemon_->admission = std::make_unique<cluster::MemberAdmission>(store().membership(), clock(),
                                                                  identity_, daemon_->vault);
  daemon_->join_site->admit_servers_by(daemon_->admission.get());
  daemon_->http = std::make_unique<http::Server>(clock(), machine_.budget(), *daemon_->join_site);
  TRY(use_certificate());
  return daemon_->http->listen(network(), {machine_.address(), kHttpsPort});
}

Result<> Server::use_certificate() {
  if (tls_ == nullptr) {
    http::TlsServerOptions tls;
    tls.certificate_pem = identity_.server.certificate_pem;
    tls.key_pem = identity_.server.key_pem;
    tls.client_ca_pem = identity_.ca_pem;
    tls_ = TRY(http::make_tls_server(tls, random()));
  }
  daemon_->http->use_tls(tls_);
  return {};
}

// The founder takes the first node network; the others wait for theirs.
Result<> Server::start_node() {
  const api::ObjectRef own = store().get(api::kNode, {}, name());
  json::Tree tree;
  const std::optional<Networks> pods = own ? api::pod_cidrs(own->parse(tree)) : std::nullopt;
  if (has_node_agent() || (!pods && member_ != 1)) return {};
  daemon_->node_client = std::make_unique<apiserver::LocalClient>(
      *daemon_->api, apiserver::LocalUser{join({"system:node:", name()}), {"system:nodes"}});
  daemon_->confirmation = std::make_unique<daemon::StateConfirmation>(store(), clock());
  const bool is_confirmed = daemon_->confirmation->ask();
  TRY(start_node_agent(*daemon_->node_client, pods.value_or(layout_.node_cidr), is_confirmed));
  daemon_->confirmation->tell(*agent_);
  return {};
}

void Server::on_change(const api::Change& change) {
  if (&change.after->kind() == &api::kNode && !has_node_agent()) clock().at_turn_end(*this);
}

void Server::on_turn_end() {
  const Result<> started = start_node();
  if (!started) findings_.add(join({name(), ": ", started.error().message}));
}

void Server::kill() {
  cancel_turn_end();
  kill_node_agent();
  daemon_.reset();
  kill_cluster_time();
}

}  // namespace coracle::sim
