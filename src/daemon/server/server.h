// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle server`. Each part may use those that are declared before it.
#pragma once

#include <memory>

#include "cluster/agentless.h"
#include "daemon/server/leadership_transfer.h"
#include "daemon/server/server_certificates.h"
#include "daemon/server/server_commands.h"
#include "daemon/server/server_monitors.h"
#include "daemon/server/server_startup.h"
#include "daemon/stop_notice.h"
#include "manifests/controller/manifest_applier.h"
#include "pki/passed_checks.h"

namespace coracle::daemon {

class Server final : public Role {
 public:
  Server(Platform& platform, const Config& config, LifecycleInputs& inputs);

  Result<Input> perform(Effect effect) override;
  void on_links_changed() override;

 private:
  Result<> start_services();
  Result<> start_api_and_node();
  Result<> start_operations();
  void on_stop_announced();
  void close();

  ServerState state_;
  std::unique_ptr<ServerStartup> startup_;  // until the services start
  pki::PassedChecks passed_checks_;         // likewise
  std::unique_ptr<ControlPlane> control_plane_;
  std::unique_ptr<EmbeddedNode> node_;  // null with disable-agent
  std::unique_ptr<ApiListener> listener_;
  std::unique_ptr<ServerCertificates> certificates_;
  std::unique_ptr<cluster::ServerNode> node_object_;  // if no node agent registers it
  std::unique_ptr<ServerMonitors> monitors_;
  std::unique_ptr<cluster::ManifestApplier> manifests_;
  std::unique_ptr<backup::BackupController> backups_;
  std::unique_ptr<ServerCommands> commands_;
  std::unique_ptr<proxy::VipReporter> vip_reporter_;
  std::unique_ptr<ApiVip> api_vip_;
  std::unique_ptr<StopNotice> stop_notice_;
  std::unique_ptr<LeadershipTransfer> transfer_;
};

}  // namespace coracle::daemon
