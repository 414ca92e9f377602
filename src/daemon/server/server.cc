// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/server.h"

#include "base/blocking.h"
#include "base/log.h"
#include "network/api/vip_annotations.h"

namespace coracle::daemon {
namespace {

constexpr const char* kPassedChecksFile = "/checked-keys";

std::string read_passed_checks(port::Disk& disk, const std::string& data_dir) {
  constexpr size_t kBytesMax = size_t{16} * 1024;
  const Result<std::string> text = disk.read_file(data_dir + kPassedChecksFile, kBytesMax);
  return text ? *text : std::string();
}

}  // namespace

Server::Server(Platform& platform, const Config& config, LifecycleInputs& inputs)
    : state_(platform, config, inputs),
      startup_(std::make_unique<ServerStartup>(state_)),
      passed_checks_(read_passed_checks(platform.disk(), state_.options().data_dir)) {}

Result<Input> Server::perform(Effect effect) {
  switch (effect) {
    case Effect::kStartServices:
      TRY(start_services());
      LOG(kInfo, "daemon: started", kv("node", state_.node_name()),
          kv("api", state_.layout().local_url));
      return Input::kStarted;
    case Effect::kReleaseLeadership:
      stop_notice_ = StopNotice::send(node_ ? node_->node().agent() : nullptr,
                                      control_plane_->client(), state_.platform.clock(),
                                      state_.node_name(), {this, &Server::on_stop_announced});
      if (!stop_notice_) on_stop_announced();
      return Input::kNone;
    case Effect::kClose:
      close();
      return Input::kClosed;
    default:
      ASSERT(startup_ != nullptr);
      const pki::PassedChecks::Scope scope(passed_checks_);
      return startup_->perform(effect);
  }
}

Result<> Server::start_services() {
  startup_.reset();
  pki::PassedChecks checks = std::move(passed_checks_);
  const pki::PassedChecks::Scope scope(checks);
  TRY(start_api_and_node());
  TRY(start_operations());
  // Not synced: without the file, the next start only takes longer.
  const std::string path = state_.options().data_dir + kPassedChecksFile;
  if (checks.has_additions())
    static_cast<void>(state_.platform.disk().write_file(path, checks.text(), 0600));
  return {};
}

Result<> Server::start_api_and_node() {
  control_plane_ = std::make_unique<ControlPlane>(state_);
  if (!state_.options().disable_agent)
    node_ = std::make_unique<EmbeddedNode>(state_, *control_plane_);
  listener_ = std::make_unique<ApiListener>(state_, *control_plane_);
  certificates_ =
      std::make_unique<ServerCertificates>(state_, *control_plane_, *listener_, node_.get());
  TRY(certificates_->install_serving_certificate());
  // The bridge carries an address that a server on loopback listens on.
  const bool has_links = node_ && TRY(node_->set_up_links());
  TRY(listener_->listen());
  if (node_) TRY(node_->listen());
  control_plane_->start_controllers();
  if (has_links) return node_->start();
  node_object_ = std::make_unique<cluster::ServerNode>(
      control_plane_->client(), state_.platform.clock(), state_.node_name(), node_ != nullptr);
  return {};
}

Result<> Server::start_operations() {
  Platform& platform = state_.platform;
  apiserver::LocalClient& client = control_plane_->client();
  monitors_ = std::make_unique<ServerMonitors>(state_, *control_plane_, client, listener_->joins());
  manifests_ = std::make_unique<cluster::ManifestApplier>(
      cluster::ManifestApplier::Context{*state_.store, client, platform.clock(), platform.disk(),
                                        platform.queues(), platform.files()},
      state_.options(), state_.node_name());
  backups_ = std::make_unique<backup::BackupController>(
      backup::ServerContext{platform, *state_.store, state_.vault, state_.options()},
      backup::Nodes{control_plane_->nodes(), node_ ? node_->captures() : nullptr}, client,
      state_.node_name());
  commands_ =
      std::make_unique<ServerCommands>(state_, certificates_->context(), control_plane_->api(),
                                       *backups_, node_ ? &node_->node() : nullptr);
  TRY(certificates_->start());
  TRY(commands_->listen());
  vip_reporter_ = std::make_unique<proxy::VipReporter>(client, platform.clock(), state_.node_name(),
                                                       api::kApiVipAnnotation);
  api_vip_ = ApiVip::start(platform, state_.layout(), *state_.store, *vip_reporter_);
  return {};
}

void Server::on_links_changed() {
  if (node_) node_->node().on_links_changed();
  if (api_vip_) api_vip_->on_host_changed();
  monitors_->on_links_changed();
}

void Server::on_stop_announced() {
  transfer_ = std::make_unique<LeadershipTransfer>(state_.store->membership(),
                                                   state_.platform.clock(), state_.inputs);
}

void Server::close() {
  const BlockingScope blocking(BlockingReason::kShutdown);
  stop_notice_.reset();
  transfer_.reset();
  api_vip_.reset();
  vip_reporter_.reset();
  if (node_) node_->stop();
  manifests_->stop();
  backups_->stop();
  listener_->http().stop_accepting();
  control_plane_->stop();
  const Result<> closed = state_.store->close();
  if (!closed)
    LOG(kError, "daemon: cannot close the store cleanly", kv("error", closed.error().message));
}

}  // namespace coracle::daemon
