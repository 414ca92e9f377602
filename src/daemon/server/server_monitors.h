// SPDX-License-Identifier: GPL-2.0-or-later
// What watches a running server: its store, its disk, its memory, its address, the cluster's
// settings and other clusters. Each reports through the API, or gives the life cycle an input.
#pragma once

#include <memory>

#include "cluster/join/former_cluster.h"
#include "cluster/recovery/revocation_file.h"
#include "cluster/recovery/store_mending.h"
#include "cluster/report/node_condition.h"
#include "cluster/report/quarantine_report.h"
#include "cluster/search/search_responder.h"
#include "cluster/settings/settings_keeper.h"
#include "daemon/address_monitor.h"
#include "daemon/memory/controller_pause.h"
#include "daemon/memory/heap_guard.h"
#include "daemon/problem_report.h"
#include "daemon/server/server_state.h"
#include "daemon/server/store_failure_watch.h"

namespace coracle::daemon {

class ServerMonitors final {
 public:
  ServerMonitors(ServerState& state,
                 ControlPlane& control_plane,
                 api::Client& client,
                 cluster::JoinSite& joins);
  ~ServerMonitors();
  ServerMonitors(const ServerMonitors&) = delete;
  ServerMonitors& operator=(const ServerMonitors&) = delete;

  void on_links_changed() { address_.on_links_changed(); }

 private:
  void on_settings(const cluster::SettingValues& values);

  ServerState& state_;
  cluster::StoreMending store_damage_;
  StoreFailureWatch store_failure_;
  cluster::RevocationFile revocations_;
  cluster::SearchResponder search_responder_;
  cluster::FormerClusterWatch former_cluster_;
  std::unique_ptr<cluster::NodeWarnings> skipped_keys_;
  std::unique_ptr<cluster::QuarantineReport> quarantine_;
  ProblemReport problems_;
  cluster::NodeCondition ignored_options_;
  cluster::SettingsKeeper settings_;
  AddressMonitor address_;
  HeapGuard heap_;
  ControllerPause pause_;
};

}  // namespace coracle::daemon
