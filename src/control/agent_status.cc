// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/agent_status.h"

#include "base/bytes.h"
#include "cluster/agent_identity.h"
#include "json/tree.h"
#include "network/api/vip_annotations.h"

namespace coracle::control {

namespace {

std::string agent_remedy(const AgentFacts& facts) {
  if (facts.problem.empty() || facts.is_copy) return {};
  if (facts.has_foreign_server)
    return "check the kubeconfig's token, the node's RBAC rules and `kubectl get csr,nodes`; Pods "
           "keep running, and this agent keeps trying";
  const std::string rejoin =
      "`coracle agent --join SERVER --token TOKEN` with a new token from `coracle token create`";
  if (facts.is_refused) return "stop this agent and run " + rejoin;
  if (facts.has_unknown_ca)
    return join({"that server belongs to another cluster; to join it, remove ",
                 cluster::agent_identity_path(facts.data_dir), " and run ", rejoin});
  return "run `coracle status` on a server; Pods keep running, and this agent keeps trying";
}

void set_text_or_null(json::Node object, std::string_view name, const std::string& text) {
  object.set_null(name);
  if (!text.empty()) object.set(name, std::string_view(text));
}

void copy_for_status(json::Node from, json::Node to) {
  for (const char* name : {"name", "namespace", "labels", "creationTimestamp", "deletionTimestamp"})
    to.object("metadata").set(name, from["metadata"][name]);
  for (const char* name : {"nodeName", "unschedulable"})
    to.object("spec").set(name, from["spec"][name]);
  for (const char* list : {"initContainers", "containers"}) {
    for (const json::Node container : from["spec"][list]) {
      const json::Node copy = to.object("spec").array(list).append_object();
      for (const char* name : {"name", "restartPolicy"})
        copy.set(name, container[name]);
    }
  }
  to.set("status", from["status"]);
}

}  // namespace

std::string agent_status(const AgentFacts& facts, const api::State& state) {
  json::Tree tree;
  const json::Node report = tree.make_object();
  const json::Node agent = report.object("agent");
  agent.set("name", std::string_view(facts.node_name));
  set_text_or_null(agent, "server", facts.server);
  agent.set("connected", facts.is_connected);
  set_text_or_null(agent, "problem", facts.problem);
  set_text_or_null(agent, "remedy", agent_remedy(facts));
  if (const api::ObjectRef node = state.get(api::kNode, {}, facts.node_name)) {
    json::Tree parsed;
    const json::Node whole = node->parse(parsed);
    copy_for_status(whole, report.object("node"));
    report["node"]["metadata"]
        .object("annotations")
        .set(api::kPoolAddressesAnnotation,
             whole["metadata"]["annotations"][api::kPoolAddressesAnnotation]);
  }
  const json::Node pods = report.array("pods");
  api::for_each(state, api::kPod, {}, [&](const api::ObjectRef& pod) {
    json::Tree parsed;
    copy_for_status(pod->parse(parsed), pods.append_object());
  });
  return json::write(report);
}

}  // namespace coracle::control
