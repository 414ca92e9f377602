// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/agent_daemon.h"

#include "base/log.h"
#include "cluster/recovery/data_format.h"
#include "cluster/startup/data_files.h"
#include "cluster/startup/node_name.h"
#include "daemon/agent/cluster_connection.h"
#include "daemon/agent/foreign_connection.h"
#include "daemon/agent/former_keys.h"
#include "node/disk/remove_later.h"

namespace coracle::daemon {

Result<Input> AgentDaemon::perform(Effect effect) {
  switch (effect) {
    case Effect::kInspect:
      return inspect();
    case Effect::kCheckCredentials:
      return check_certificate();
    case Effect::kJoin:
      return join_cluster();
    case Effect::kStartServices:
      return start_services();
    case Effect::kReleaseLeadership:
      stop_notice_ =
          StopNotice::send(node_->agent(), connection_->client(), state_.platform.clock(),
                           state_.layout.node_name, {this, &AgentDaemon::on_stop_announced});
      return stop_notice_ ? Input::kNone : Input::kLeadershipReleased;
    default:
      ASSERT(effect == Effect::kClose);
      return Input::kClosed;
  }
}

Result<> AgentDaemon::open_data_directory() {
  Platform& platform = state_.platform;
  const std::string& directory = state_.config.data_dir;
  TRY(check_data_directory(directory, platform.disk()));
  if (TRY(cluster::read_data_format(platform.disk(), directory)) != cluster::DataFormat::kCurrent)
    cluster::record_data_format(platform.disk(), directory);
  state_.time = std::make_unique<cluster::ClusterTime>(directory, platform.clock(), platform.disk(),
                                                       platform.queue(port::QueueName::kNodeState));
  state_.time->start_as_agent();
  return {};
}

Result<Input> AgentDaemon::prepare_as(cluster::AgentIdentity identity) {
  TRY(open_data_directory());
  return use_identity(std::move(identity), {});
}

Result<Input> AgentDaemon::inspect() {
  Platform& platform = state_.platform;
  TRY(open_data_directory());
  node_options_.given_settings = cluster::given_settings(state_.config);
  if (!platform.disk().stat(state_.config.data_dir + "/memory"))
    node_options_.standalone = StandaloneNode::start(platform, state_.config);
  if (cluster::joins_by_kubeconfig(state_.config, platform.disk())) return Input::kPrepared;
  enrollment_ = std::make_unique<cluster::AgentEnrollment>(platform, state_.config);
  return TRY(enrollment_->load()) ? Input::kNeedsCredentialCheck : Input::kNeedsJoin;
}

Result<Input> AgentDaemon::check_certificate() {
  enrollment_->check_certificate([this](const Result<bool>& is_accepted) {
    if (!is_accepted) return state_.inputs.post(is_accepted.error());
    state_.inputs.post(*is_accepted ? finish_enrollment() : Input::kNeedsJoin);
  });
  return Input::kNone;
}

Result<Input> AgentDaemon::join_cluster() {
  const auto on_joined = [this](const Result<>& joined) {
    state_.inputs.post(joined ? finish_enrollment() : joined.error());
  };
  TRY(enrollment_->join_cluster(on_joined));
  return Input::kNone;
}

Result<Input> AgentDaemon::finish_enrollment() {
  TRY(enrollment_->record_start());
  Platform& platform = state_.platform;
  const std::string marker = state_.config.data_dir + cluster::kDiscardMarker;
  const Result<bool> erased =
      erase_former_keys(platform.disk(), state_.config, enrollment_->identity().authority_pem);
  if (!erased)
    LOG(kError, "daemon: cannot erase the former server's keys",
        kv("error", erased.error().message));
  else if (*erased)
    platform.discard_free_space(
        state_.config.data_dir, [&platform, marker](const Result<>& discarded) {
          node::remove_later(platform.queue(port::QueueName::kBackups), platform.disk(), marker);
          if (discarded)
            LOG(kInfo, "daemon: the signing keys of the former server were erased");
          else
            LOG(kWarn,
                "daemon: the signing keys of the former server were erased, but the disk cannot "
                "discard its free blocks, which may hold copies; rotate the CA");
        });
  return use_identity(enrollment_->identity(), enrollment_->saved_ca_bundle());
}

Result<Input> AgentDaemon::use_identity(cluster::AgentIdentity identity,
                                        std::string saved_ca_bundle) {
  state_.config.node_name = identity.node_name;
  cluster::save_node_name(state_.platform.disk(), state_.config);
  static_cast<ClusterNetworks&>(state_.config) = identity;
  TRY(resolve_layout());
  connection_ =
      std::make_unique<ClusterConnection>(state_, std::move(identity), std::move(saved_ca_bundle));
  return Input::kPrepared;
}

// This begins to request certificates, so the node must follow in the same turn.
Result<> AgentDaemon::use_kubeconfig() {
  TRY(resolve_layout());
  auto connection = std::make_unique<ForeignConnection>(state_);
  TRY(connection->read_kubeconfig());
  connection_ = std::move(connection);
  state_.config.node_name = state_.layout.node_name;
  cluster::save_node_name(state_.platform.disk(), state_.config);
  return {};
}

Result<> AgentDaemon::resolve_layout() {
  state_.config.node_cidr.clear();  // The Node has it.
  state_.layout = TRY(make_layout(state_.config, state_.platform.disk(), state_.platform.links()));
  state_.platform.network().prefer_source(state_.layout.node_ip.text());
  return {};
}

Result<Input> AgentDaemon::start_services() {
  Platform& platform = state_.platform;
  enrollment_.reset();
  if (connection_ == nullptr) TRY(use_kubeconfig());
  const Result<> cached = connection_->open_client();
  node_options_.has_cache = cached.has_value();
  if (!cached && cached.error().code != Code::kNotFound) {
    LOG(kWarn, "daemon: cannot read the offline cache", kv("error", cached.error().message));
    if (!node_options_.standalone)
      node_options_.standalone = StandaloneNode::start(platform, state_.config);
  }
  node_ = std::make_unique<RemoteNode>(state_, *connection_, std::move(node_options_));
  TRY(connection_->connect(*node_));
  api::Client& client = connection_->client();
  skipped_keys_ = cluster::warn_about_skipped_keys(client, platform.clock(), state_.config);
  problems_ = std::make_unique<ProblemReport>(client, platform.clock(), state_.layout.node_name);
  address_ = std::make_unique<AddressMonitor>(platform, state_.config, state_.layout, client,
                                              state_.inputs);
  commands_ = std::make_unique<AgentCommands>(state_, *connection_, *node_);
  TRY(commands_->listen());
  LOG(kInfo, "daemon: agent started", kv("node", state_.layout.node_name),
      kv("servers", connection_->known_servers()));
  return Input::kStarted;
}

void AgentDaemon::on_links_changed() {
  node_->on_links_changed();
  address_->on_links_changed();
}

}  // namespace coracle::daemon
