// SPDX-License-Identifier: GPL-2.0-or-later
// The node of an agent. It starts with the servers' state, or with the offline cache if no server
// answers in time. Until then only static Pods run.
#pragma once

#include <memory>
#include <optional>

#include "api/writer.h"
#include "cluster/report/node_condition.h"
#include "cluster/report/quarantine_report.h"
#include "cluster/settings/settings.h"
#include "daemon/agent/api_connection.h"
#include "daemon/standalone_node.h"

namespace coracle::daemon {

class RemoteNode final : public ApiConnection::Node, port::Alarm, port::TurnEnd {
 public:
  struct Options {
    bool has_cache = false;
    std::optional<cluster::SettingValues> given_settings;  // Those that are ignored are reported.
    std::unique_ptr<StandaloneNode> standalone;
  };
  RemoteNode(AgentState& state, ApiConnection& connection, Options options);
  RemoteNode(const RemoteNode&) = delete;
  RemoteNode& operator=(const RemoteNode&) = delete;

  KubeletServer& kubelet() override { return kubelet_; }
  node::Agent* agent() override { return node_->agent(); }
  node::Agent* agent_with_pods() {
    return options_.standalone ? options_.standalone->agent() : agent();
  }
  LocalNode& local() { return *node_; }
  Result<> check_runtime() const { return node_->check_runtime(); }
  void on_links_changed();

 private:
  enum class Stage : uint8_t { kWaitingForState, kWaitingForPodRange, kRunning, kEnding };

  void on_state_complete() override { state_.platform.clock().at_turn_end(*this); }
  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;
  void on_turn_end() override;
  void try_to_start();
  void create_node_object();
  Result<> start(const Networks& pods);
  void follow_cluster();
  int64_t wanted_vxlan_port() const;

  AgentState& state_;
  ApiConnection& connection_;
  client::RemoteClient& client_;
  Options options_;
  const std::optional<Networks> cached_range_;
  const bool was_encrypted_;  // by the cache
  Stage stage_ = Stage::kWaitingForState;
  std::unique_ptr<port::Timer> wait_for_servers_;  // The cache is not used while it is armed.
  std::unique_ptr<cluster::NodeCondition> ignored_options_;
  std::unique_ptr<cluster::QuarantineReport> quarantine_report_;
  std::unique_ptr<LocalNode> node_;
  KubeletServer kubelet_;
  api::Writer writer_{client_,
                      state_.platform.clock(),
                      {{seconds(2), seconds(2)}, "daemon: cannot register the Node"},
                      [this] { state_.platform.clock().at_turn_end(*this); }};
  Handle subscription_;
};

}  // namespace coracle::daemon
