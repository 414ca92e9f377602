// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/heartbeat.h"

#include "api/credential_records.h"
#include "api/network/agent_link.h"
#include "base/bytes.h"

namespace coracle::apiserver {

void expand_heartbeat(http::Request& request) {
  if (request.path != api::kHeartbeatPath || request.method != "POST") return;
  const std::string_view node = api::certified_node(request.peer.common_name);
  if (node.empty()) return;
  request.method = "PATCH";
  request.path = join({"/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/", node});
  request.query = "fieldValidation=Ignore";
  request.headers = {{"content-type", "application/merge-patch+json"},
                     {"prefer", std::string(api::kMinimalAnswer)}};
  request.body = api::heartbeat_patch(node);
}

bool wants_minimal_answer(const Request& request) {
  return request.verb == Verb::kPatch && request.http.header("prefer") == api::kMinimalAnswer &&
         !request.user.node().empty();
}

}  // namespace coracle::apiserver
