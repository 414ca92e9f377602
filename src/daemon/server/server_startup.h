// SPDX-License-Identifier: GPL-2.0-or-later
// The effects of the life cycle until a server has the cluster's state. Meanwhile its node runs
// what it can without. Each function returns the next input, or Input::kNone if it posts that.
#pragma once

#include <memory>
#include <optional>

#include "cluster/join/key_repair.h"
#include "cluster/join/server_rejoin.h"
#include "cluster/join/token_join.h"
#include "cluster/recovery/data_format.h"
#include "cluster/recovery/quorum_probe.h"
#include "cluster/search/cluster_search.h"
#include "daemon/server/server_state.h"
#include "daemon/standalone_node.h"

namespace coracle::daemon {

class ServerStartup final : port::Alarm {
 public:
  explicit ServerStartup(ServerState& state);

  Result<Input> perform(Effect effect);

 private:
  Result<Input> inspect();
  void on_search_ended(const std::optional<cluster::FoundCluster>& found);
  Result<Input> plan();
  Result<Input> choose_family();
  Result<Input> check_keys();
  Result<Input> join_cluster();
  Result<Input> prepare_store();
  Result<> load_identity();
  Result<Input> probe_for_restore();
  Result<Input> probe_for_reset();
  Result<Input> reset_if_asked(const std::string& alive);
  Result<> open_store_files();
  Result<Input> open_store();
  Result<> connect_store();
  void guard_restore(const cluster::UnconfirmedRestore& restore);
  void back_up_if_upgraded();
  Result<Input> rejoin();
  Result<Input> prepare_replacement();
  Result<Input> await_state();
  void on_alarm(port::Timer&) override {
    state_.inputs.post(state_.store ? await_state() : choose_family());
  }
  void report_wait();
  Input finish();

  ServerState& state_;
  Platform& platform_;
  Config& config_;
  cluster::DataFormat format_ = cluster::DataFormat::kUnrecorded;
  bool is_upgraded_ = false;  // Another build has used the data last.
  std::optional<cluster::UnconfirmedRestore> restore_;
  std::optional<Error> damage_;  // of the store that is replaced
  std::unique_ptr<StandaloneNode> standalone_;
  cluster::ClusterSearch search_;
  cluster::KeyRepair key_repair_;
  cluster::TokenJoin join_;
  cluster::QuorumProbe probe_;
  cluster::ServerRejoin rejoin_;
  std::optional<Mono> report_wait_at_;
  std::string reported_wait_;
  std::optional<Mono> ip4_deadline_;
  std::unique_ptr<port::Timer> poll_;
};

}  // namespace coracle::daemon
