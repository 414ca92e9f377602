// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/node_problem_report.h"

#include <utility>

#include "api/conditions.h"
#include "cluster/join.h"

namespace coracle::daemon {

namespace {

constexpr Duration kReportProblemEvery = seconds(5);

client::RemoteOptions without_cache(const cluster::AgentIdentity& identity) {
  client::RemoteOptions options;
  options.node_name = identity.node_name;
  options.servers = identity.servers;
  return options;
}

}  // namespace

NodeProblemReport::NodeProblemReport(Platform& machine, const cluster::AgentIdentity& identity)
    : machine_(machine),
      node_name_(identity.node_name),
      client_({machine.clock(), machine.network(), machine.random(), machine.disk(),
               machine.queues().queue(port::QueueName::kNodeState)},
              without_cache(identity)),
      writer_(client_,
              machine.clock(),
              {{kReportProblemEvery, kReportProblemEvery}},
              {this, &NodeProblemReport::report}) {}

Result<> NodeProblemReport::start(const cluster::AgentIdentity& identity) {
  http::TlsClientOptions tls = cluster::api_server_tls(identity.authority_pem, identity.own);
  tls.http2 = true;
  client_.use_tls(TRY(http::make_tls_client(tls, machine_.random())));
  client_.start(*this);
  return {};
}

bool NodeProblemReport::is_stored() const {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_name_);
  if (!node) return false;
  json::Tree tree;
  const json::Node ready = api::find_condition(node->parse(tree)["status"], "Ready");
  return ready["status"].string() == "False" && ready["reason"].string() == problem_.reason;
}

void NodeProblemReport::report() {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_name_);
  if (!node) return writer_.back_off();
  json::Tree tree;
  const json::Node lease = tree.make_object();
  lease.object("spec").set("holderIdentity", node_name_);
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kLease, "kube-node-lease", node_name_};
  call.body = json::write(lease);
  writer_.submit(std::move(call));
  if (!is_stored()) patch_condition(*node);
  writer_.pause(kReportProblemEvery);
}

void NodeProblemReport::patch_condition(const api::Object& node) {
  json::Tree tree;
  const json::Node status = node.parse(tree).object("status");
  api::set_condition(status, {"Ready", "False", problem_.reason, problem_.message},
                     machine_.clock().wall());
  json::Tree patch;
  patch.make_object().object("status").set("conditions", status["conditions"]);
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kNode, {}, node_name_};
  call.subresource = api::Subresource::kStatus;
  call.body = json::write(patch.root());
  call.expected_version = node.version();
  writer_.submit(std::move(call));
}

}  // namespace coracle::daemon
