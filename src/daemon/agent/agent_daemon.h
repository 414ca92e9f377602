// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle agent`: a node whose servers are elsewhere. Each part may use those that are declared
// before it.
#pragma once

#include <memory>

#include "cluster/join/agent_enrollment.h"
#include "daemon/address_monitor.h"
#include "daemon/agent/agent_commands.h"
#include "daemon/problem_report.h"
#include "daemon/stop_notice.h"

namespace coracle::daemon {

class AgentDaemon final : public Role {
 public:
  AgentDaemon(Platform& platform, const Config& config, LifecycleInputs& inputs)
      : state_{platform, inputs, config} {}

  Result<Input> perform(Effect effect) override;
  void on_links_changed() override;

  // Instead of Effect::kInspect, with an identity that is not stored.
  Result<Input> prepare_as(cluster::AgentIdentity identity);

 private:
  Result<> open_data_directory();
  Result<Input> inspect();
  Result<Input> check_certificate();
  Result<Input> join_cluster();
  Result<Input> finish_enrollment();
  Result<Input> use_identity(cluster::AgentIdentity identity, std::string saved_ca_bundle);
  Result<> use_kubeconfig();
  Result<> resolve_layout();
  Result<Input> start_services();
  void on_stop_announced() { state_.inputs.post(Input::kLeadershipReleased); }

  AgentState state_;
  std::unique_ptr<cluster::AgentEnrollment> enrollment_;  // until the services start
  RemoteNode::Options node_options_;                      // likewise
  std::unique_ptr<ApiConnection> connection_;
  std::unique_ptr<RemoteNode> node_;
  std::unique_ptr<cluster::NodeWarnings> skipped_keys_;
  std::unique_ptr<ProblemReport> problems_;
  std::unique_ptr<AddressMonitor> address_;
  std::unique_ptr<AgentCommands> commands_;
  std::unique_ptr<StopNotice> stop_notice_;
};

}  // namespace coracle::daemon
