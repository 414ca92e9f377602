// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/server_startup.h"

#include "api/ports.h"
#include "backup/server/upgrade_backup.h"
#include "base/log.h"
#include "cluster/network_files.h"
#include "cluster/recovery/cluster_reset.h"
#include "cluster/recovery/former_servers.h"
#include "cluster/startup/daemon_status.h"
#include "cluster/startup/node_name.h"
#include "config/ip6_defaults.h"
#include "network/api/added_pod_ranges.h"
#include "port/may_exist.h"

namespace coracle::daemon {

namespace {

constexpr Duration kStatePollInterval = milliseconds(20);
constexpr Duration kWaitReportDelay = seconds(10);
constexpr Duration kIp4Patience = seconds(15);
constexpr Duration kIp4PollInterval = milliseconds(250);

std::string reason_for_wait(const store::Store& store, const std::string& node) {
  if (store.may_serve_cached() && store.get(api::kNode, {}, node))
    return api::pod_range_wait_message(store);
  return join(
      {"the cluster state has not arrived from the leader yet; a large store takes time, and "
       "otherwise check that the other servers have a quorum and that TCP port ",
       std::to_string(api::kMemberPort), " is open in both directions"});
}

}  // namespace

ServerStartup::ServerStartup(ServerState& state)
    : state_(state),
      platform_(state.platform),
      config_(state.config.options()),
      search_(platform_, platform_.datagrams(), config_, {this, &ServerStartup::on_search_ended}),
      key_repair_(platform_, config_),
      join_(platform_, config_),
      probe_(platform_),
      rejoin_(platform_, config_),
      poll_(platform_.clock().timer(*this)) {}

Result<Input> ServerStartup::perform(Effect effect) {
  switch (effect) {
    case Effect::kInspect:
      return inspect();
    case Effect::kSearch:
      search_.start({});
      return Input::kNone;
    case Effect::kCheckCredentials:
      return check_keys();
    case Effect::kJoin:
      return join_cluster();
    case Effect::kRecover:
      return probe_for_restore();
    case Effect::kOpenStore:
      return open_store();
    case Effect::kRejoin:
      return rejoin();
    default:
      ASSERT(effect == Effect::kAwaitState);
      LOG(kInfo, "daemon: waiting for the cluster state from the leader");
      report_wait_at_ = platform_.clock().now() + kWaitReportDelay;
      return await_state();
  }
}

Result<Input> ServerStartup::inspect() {
  port::Disk& disk = platform_.disk();
  TRY(state_.config.read_settings());
  TRY(check_data_directory(config_.data_dir, disk));
  state_.is_first_start = !cluster::has_server_state(disk, config_.data_dir);
  format_ = TRY(cluster::read_data_format(disk, config_.data_dir));
  is_upgraded_ = !state_.is_first_start && cluster::was_upgraded(disk, config_.data_dir, format_);
  state_.time = std::make_unique<cluster::ClusterTime>(
      config_.data_dir, platform_.clock(), disk, platform_.queue(port::QueueName::kNodeState));
  if (!state_.is_first_start) standalone_ = StandaloneNode::start_from_cache(platform_, config_);
  if (TRY(cluster::prepare_search(platform_, config_))) return Input::kNeedsSearch;
  return plan();
}

void ServerStartup::on_search_ended(const std::optional<cluster::FoundCluster>& found) {
  const Result<> used = cluster::use_search_result(platform_.disk(), config_, found);
  state_.inputs.post(used ? plan() : used.error());
}

Result<Input> ServerStartup::plan() {
  if (state_.is_first_start && !config_.join.empty())
    standalone_ = StandaloneNode::start(platform_, config_);
  const cluster::ServerStart start = TRY(cluster::plan_server_start(platform_.disk(), config_));
  if (start == cluster::ServerStart::kJoin) return Input::kNeedsJoin;
  if (start == cluster::ServerStart::kReopen) return Input::kNeedsCredentialCheck;
  return choose_family();
}

// A new cluster's ranges are final, and a router often announces IPv6 before DHCP has answered.
Result<Input> ServerStartup::choose_family() {
  port::Disk& disk = platform_.disk();
  const bool has_ranges = port::may_exist(disk, config_.data_dir + cluster::kFoundedFile) ||
                          port::may_exist(disk, config_.data_dir + cluster::kJoinedFile);
  if (has_ranges || named_family(config_) != NamedFamily::kNone ||
      !has_only_ip6(config_, disk, platform_.links()))
    return prepare_store();
  const Mono now = platform_.clock().now();
  if (!ip4_deadline_) {
    LOG(kInfo,
        "daemon: the host has only IPv6; waiting 15 s for IPv4, since cluster-cidr is not set");
    ip4_deadline_ = now + kIp4Patience;
  }
  if (now < *ip4_deadline_) {
    poll_->arm(now + kIp4PollInterval);
    return Input::kNone;
  }
  use_ip6_defaults(config_);
  LOG(kInfo, "daemon: creating a cluster without IPv4", kv("pods", config_.cluster_cidr),
      kv("services", config_.service_cidr));
  return prepare_store();
}

Result<Input> ServerStartup::check_keys() {
  key_repair_.start([this](const Result<>& intact) {
    state_.inputs.post(intact ? choose_family() : intact.error());
  });
  return Input::kNone;
}

Result<Input> ServerStartup::join_cluster() {
  cluster::Application application = TRY(cluster::prepare_server_join(platform_, config_));
  const auto on_answer = [this](const Result<cluster::JoinAnswer>& answer) {
    const Result<> kept =
        answer ? cluster::keep_welcome(platform_.disk(), config_, answer->text) : answer.error();
    state_.inputs.post(kept ? prepare_store() : kept.error());
  };
  TRY(join_.start(std::move(application), on_answer));
  return Input::kNone;
}

Result<Input> ServerStartup::prepare_store() {
  store::StoreOptions& options = state_.store_options;
  options.joining = TRY(cluster::load_membership(platform_, config_));
  TRY(state_.config.resolve_layout(platform_));
  TRY(load_identity());
  state_.peers = std::make_unique<PeerSide>(platform_, state_.layout(), *state_.time);
  options.entropy = platform_.random().next();
  options.self = state_.peers->self();
  options.directory = config_.data_dir + "/store";
  if (platform_.budget().shares.bytes_of(budget::Component::kStore) >= size_t{15} << 20)
    options.large_history_bytes = size_t{6} << 20;  // beside the 9 MiB of the smallest server
  options.transport = state_.peers->transport();
  state_.vault = store::Vault(
      {config_.data_dir + cluster::kSecretsKeyFile, state_.identity.service_account_key},
      platform_.disk(), platform_.random());
  // A server on loopback meets no other.
  if (options.transport != nullptr)
    restore_ = cluster::read_unconfirmed_restore(platform_.disk(), options.directory);
  if (restore_ && config_.force) {
    TRY(cluster::confirm_restore(platform_.disk(), options.directory));
    restore_.reset();
  }
  if (config_.cluster_reset || (restore_ && !restore_->is_in_use)) return Input::kNeedsRecovery;
  return reset_if_asked({});  // A start without the flag lets it act again.
}

// Again whenever the names, the life of certificates or the shared keys have changed.
Result<> ServerStartup::load_identity() {
  const bool is_first = state_.identity.ca_pem.empty();
  state_.identity_options = {
      config_.data_dir + "/pki", state_.layout().server_names, state_.layout().server_addresses,
      state_.config.settings().certificate_life,
      is_first ? cluster::key_creation(platform_.disk(), config_) : cluster::Creation::kNothing};
  state_.identity =
      TRY(cluster::load_or_make_identity(state_.identity_options, platform_.disk(),
                                         platform_.random(), platform_.clock().trusted())
              .with("cannot load the keys and certificates"));
  cluster::record_expiries(state_.identity);
  return {};
}

Result<Input> ServerStartup::probe_for_restore() {
  if (!restore_ || restore_->is_in_use) return probe_for_reset();
  if (!restore_->former_quorum.empty())
    return cluster::restored_cluster_still_runs(restore_->former_quorum);
  const auto on_probed = [this](const std::string& alive) {
    if (alive.empty()) return state_.inputs.post(probe_for_reset());
    const Result<> recorded =
        cluster::record_former_quorum(platform_.disk(), state_.store_options.directory, alive);
    state_.inputs.post(recorded ? cluster::restored_cluster_still_runs(alive) : recorded.error());
  };
  TRY(probe_.start(restore_->servers, state_.identity, on_probed));
  return Input::kNone;
}

Result<Input> ServerStartup::probe_for_reset() {
  const auto on_probed = [this](const std::string& alive) {
    state_.inputs.post(reset_if_asked(alive));
  };
  TRY(probe_.start(
      cluster::servers_to_probe_for_reset(platform_.disk(), config_, state_.store_options),
      state_.identity, on_probed));
  return Input::kNone;
}

Result<Input> ServerStartup::reset_if_asked(const std::string& alive) {
  TRY(cluster::reset_cluster_if_asked(platform_, config_, alive, state_.store_options,
                                      state_.vault));
  return Input::kNeedsStore;
}

Result<> ServerStartup::open_store_files() {
  ASSERT(state_.store == nullptr);
  state_.store_options.timing = state_.config.settings().timing;
  state_.store_options.bytes_max = state_.config.settings().store_bytes_max;
  state_.store = TRY(store::open_store(state_.store_options, state_.vault, platform_.clock(),
                                       platform_.disk(), platform_.queue(port::QueueName::kLog),
                                       platform_.queue(port::QueueName::kDatabase)));
  return {};
}

Result<Input> ServerStartup::open_store() {
  Result<> opened = open_store_files();
  if (!opened && opened.error().code == Code::kCorrupt && !damage_) {
    damage_ = opened.error();
    if (state_.store_options.transport != nullptr) return Input::kStoreDamaged;
    opened = cluster::without_other_servers(config_, *damage_);
  }
  TRY(std::move(opened).with("store"));
  const bool is_new = state_.store_options.joining.has_value();
  if (!is_new) state_.config.add_founding_settings(*state_.store);
  if (!is_new && TRY(state_.config.adopt_settings(*state_.store))) TRY(load_identity());
  if (state_.has_outdated_store_options()) {
    static_cast<void>(state_.store->close());  // What it could not flush is in the log.
    state_.store.reset();
    TRY(open_store_files().with("store"));
  }
  TRY(connect_store());
  if (!is_new) back_up_if_upgraded();
  if (format_ != cluster::DataFormat::kCurrent)
    cluster::record_data_format(platform_.disk(), config_.data_dir);
  return is_new ? Input::kStoreEmpty : finish();
}

// The store has served nobody yet. A site without its API is worse than one without this backup.
void ServerStartup::back_up_if_upgraded() {
  if (!is_upgraded_) return;
  const Result<std::string> file = control::take_upgrade_backup(
      platform_, config_, state_.node_name(), *state_.store, state_.vault);
  if (file)
    LOG(kInfo, "daemon: backed up the state of the previous release", kv("file", *file));
  else
    LOG(kError, "daemon: cannot back up the state of the previous release",
        kv("error", file.error().message));
}

Result<> ServerStartup::connect_store() {
  store::Store& store = *state_.store;
  TRY(cluster::check_networks(store, platform_.disk(), config_));
  TRY(cluster::finish_joining(platform_.disk(), config_));
  TRY(cluster::check_same_cluster(config_, state_.identity));
  TRY(cluster::check_wish_to_join(store, platform_.disk(), config_));
  state_.time->start_as_server(store, {state_.peers.get(), &PeerSide::send_clock_report});
  if (restore_ && !state_.store_options.joining) guard_restore(*restore_);
  TRY(state_.peers->open(store.membership(), state_.identity, state_.identity_options));
  const Networks assumed = state_.layout().node_cidr;
  state_.config.find_pod_range(store);
  if (state_.layout().node_cidr == assumed || !is_loopback(state_.layout().bind_address)) return {};
  TRY(state_.config.follow_gateway(platform_));
  return load_identity();
}

void ServerStartup::guard_restore(const cluster::UnconfirmedRestore& restore) {
  state_.peers->use_guard(std::make_unique<cluster::RestoreGuard>(
      cluster::RestoreGuard::Context{platform_, state_.store->membership(), state_.identity,
                                     state_.store_options.directory, state_.node_name(),
                                     state_.layout().server_addresses, state_.layout().port},
      restore, [&inputs = state_.inputs](Error error) { inputs.post(std::move(error)); }));
}

Result<Input> ServerStartup::rejoin() {
  ASSERT(damage_);
  const auto on_rejoined = [this](Result<> rejoined) {
    state_.inputs.post(rejoined ? prepare_replacement()
                                : std::move(rejoined).error().with("store"));
  };
  TRY(rejoin_.start(state_.layout(), state_.identity, *damage_, on_rejoined).with("store"));
  return Input::kNone;
}

Result<Input> ServerStartup::prepare_replacement() {
  TRY(cluster::repair_networks(platform_.disk(), config_.data_dir));
  state_.store_options.joining = TRY(cluster::load_membership(platform_, config_));
  if (!state_.store_options.joining)
    return fail(Code::kCorrupt, "store: no response from the other servers");
  TRY(load_identity());  // The others may have rotated the keys.
  state_.vault.use_secret(state_.identity.service_account_key);
  return Input::kNeedsStore;
}

// A new member serves nobody before it has received the cluster's state.
Result<Input> ServerStartup::await_state() {
  store::Store& store = *state_.store;
  const store::Standing standing = store.membership().standing();
  if (standing.failed)
    return fail(Code::kIo, "cannot store the cluster state in " + state_.store_options.directory);
  if (standing.removed)
    return fail(Code::kUnavailable,
                join({"this server was removed from the cluster before it had received the state: "
                      "copy any data of claims out of ",
                      config_.data_dir, ", empty that directory, and join again"}));
  const bool has_state = config_.disable_agent ? store.get(api::kNamespace, {}, "kube-system") &&
                                                     store.may_serve_cached()
                                               : state_.config.find_pod_range(store);
  if (!has_state) {
    if (report_wait_at_ && platform_.clock().now() >= *report_wait_at_) report_wait();
    poll_->arm(platform_.clock().now() + kStatePollInterval);
    return Input::kNone;
  }
  if (TRY(state_.config.adopt_settings(store))) TRY(load_identity());
  return finish();
}

void ServerStartup::report_wait() {
  const std::string message = reason_for_wait(*state_.store, state_.layout().node_name);
  if (message == std::exchange(reported_wait_, message)) return;
  LOG(kInfo, "daemon: still waiting", kv("reason", message));
  cluster::write_daemon_status(platform_.disk(), config_.run_dir, {false, message});
}

Input ServerStartup::finish() {
  standalone_.reset();
  return Input::kPrepared;
}

}  // namespace coracle::daemon
