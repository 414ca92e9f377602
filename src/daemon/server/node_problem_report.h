// SPDX-License-Identifier: GPL-2.0-or-later
// Reports a server's Node as NotReady through another server, and sends its heartbeats there, while
// the server's own API cannot. It does not touch the disk.
#pragma once

#include <string>

#include "api/writer.h"
#include "client/remote_client.h"
#include "cluster/agent_identity.h"
#include "daemon/platform.h"
#include "node/api/node_problem.h"
#include "port/jobs.h"

namespace coracle::daemon {

class NodeProblemReport final : client::RemoteListener {
 public:
  NodeProblemReport(Platform& machine, const cluster::AgentIdentity& identity);
  NodeProblemReport(const NodeProblemReport&) = delete;
  NodeProblemReport& operator=(const NodeProblemReport&) = delete;

  Result<> start(const cluster::AgentIdentity& identity);
  void set_problem(node::NodeProblem problem) { problem_ = std::move(problem); }
  // The Node shows the problem, so the other servers have a quorum.
  bool is_stored() const;

 private:
  void on_complete() override { writer_.schedule_now(); }
  void on_connection(bool) override {}
  void on_servers(const std::vector<port::Endpoint>&) override {}
  void report();
  void patch_condition(const api::Object& node);

  Platform& machine_;
  const std::string node_name_;
  node::NodeProblem problem_;
  client::RemoteClient client_;
  api::Writer writer_;
};

}  // namespace coracle::daemon
