// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/foreign_connection.h"

#include "api/skim.h"
#include "base/bytes.h"
#include "config/release.h"

namespace coracle::daemon {

Result<> ForeignConnection::read_kubeconfig() {
  if (state_.config.metered)
    return fail(Code::kBadRequest,
                "metered: not possible with kubeconfig, because an ordinary "
                "control plane expects a Lease every 10 s");
  TRY(credentials_.start());
  options_.servers = {credentials_.server()};
  options_.memory_path = state_.config.data_dir + "/memory";
  options_.mark = {"user-agent", join({"coracle/", kRelease.version})};
  options_.heartbeat = node::kKubeletHeartbeat;
  options_.is_foreign = true;
  options_.ignores_network_policies = state_.config.ignore_network_policies;
  return {};
}

Result<> ForeignConnection::start() {
  TRY(use_serving_tls(credentials_.serving_tls()));
  return use_client_certificate();
}

Result<> ForeignConnection::use_client_certificate() {
  if (!credentials_.has_client_certificate()) return {};
  TRY(use_client_tls(credentials_.client_tls()));
  // The API server checks a connection's certificate at every request.
  if (is_healthy())
    client().reconnect("the client certificate was renewed");
  else
    client().start(*this);
  return {};
}

void ForeignConnection::on_client_certificate() {
  if (const Result<> used = use_client_certificate(); !used) state_.inputs.post(used.error());
}

void ForeignConnection::on_serving_certificate() {
  if (const Result<> used = use_serving_tls(credentials_.serving_tls()); !used)
    state_.inputs.post(used.error());
}

client::Connection ForeignConnection::status() {
  client::Connection now = client().connection();
  const api::State& known = client().state();
  const std::string& name = state_.layout.node_name;
  if (!credentials_.has_client_certificate() || now.is_refused)
    now.problem = credentials_.problem();
  else if (now.problem.empty() && node().agent() == nullptr && known.get(api::kNode, {}, name) &&
           !own_pod_range(known, name))
    now.problem =
        "the Node has no spec.podCIDR; kube-controller-manager needs --allocate-node-cidrs";
  return now;
}

// Nothing tells a node these ranges, and with wrong ones its Pods would quietly reach nobody.
Result<> ForeignConnection::check_pod_range(const Networks& pods) {
  if (!state_.layout.cluster_cidr.primary().contains(pods.primary()))
    return fail(Code::kBadRequest,
                join({"cluster-cidr: ", state_.config.cluster_cidr,
                      " does not contain this node's Pod "
                      "range ",
                      pods.text(), "; use the value of kube-controller-manager"}));
  const api::ObjectRef service = client().state().get(api::kService, "default", "kubernetes");
  const std::optional<Ip> address =
      service ? parse_ip(api::skim(service->text(), {"spec", "clusterIP"})) : std::nullopt;
  if (!address || state_.layout.service_cidr.around(*address)) return {};
  return fail(Code::kBadRequest,
              join({"service-cidr: ", state_.config.service_cidr,
                    " does not contain the Service "
                    "kubernetes at ",
                    address->text(), "; use the service-cluster-ip-range of kube-apiserver"}));
}

}  // namespace coracle::daemon
