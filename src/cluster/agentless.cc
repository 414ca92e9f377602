// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/agentless.h"

#include <utility>

#include "api/credential_records.h"
#include "base/log.h"
#include "cluster/node_identity.h"
#include "json/tree.h"

namespace coracle::cluster {

bool is_agentless(const api::State& state, std::string_view server) {
  json::Tree tree;
  const api::ObjectRef record =
      state.get(api::kConfigMap, api::kRecordNamespace, api::record_name("server", server));
  return api::parse_record(record, tree)[kAgentlessKey].boolean();
}

ServerNode::ServerNode(api::Client& client, port::Clock& clock, std::string name, bool has_agent)
    : client_(client),
      clock_(clock),
      name_(std::move(name)),
      has_agent_(has_agent) {
  if (!has_agent_) subscription_ += client_.subscribe({this, &ServerNode::on_change});
  writer_.schedule();
}

void ServerNode::on_change(const api::Change& change) {
  if (&change.after->kind() == &api::kNode && change.after->name() == name_) writer_.schedule();
}

void ServerNode::reconcile() {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, name_);
  if (node && !has_agent_ && !node->deleting()) remove_if_empty(*node);
  if (node || !has_agent_) return;
  api::Call call;
  call.key = {&api::kNode, {}, name_};
  call.body = new_node_body(name_, {}, {});
  writer_.submit(std::move(call));
}

// A Node that has run may have Pods and volumes; its removal is the administrator's decision.
void ServerNode::remove_if_empty(const api::Object& node) {
  json::Tree tree;
  if (!node.parse(tree)["status"]["nodeInfo"]["kubeletVersion"].string().empty()) {
    if (!std::exchange(warned_, true))
      LOG(kWarn,
          "cluster: disable-agent is set, but this server still has a Node; end its Pods with "
          "`coracle stop`, then remove it with `kubectl delete node`",
          kv("node", name_));
    return;
  }
  api::Call call;
  call.verb = api::CallVerb::kDelete;
  call.key = {&api::kNode, {}, name_};
  writer_.submit(std::move(call));
}

}  // namespace coracle::cluster
