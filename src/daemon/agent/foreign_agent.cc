// SPDX-License-Identifier: GPL-2.0-or-later
// What an AgentDaemon does differently when it joins an ordinary control plane by a kubeconfig.
#include "api/skim.h"
#include "base/bytes.h"
#include "cluster/startup/node_name.h"
#include "config/release.h"
#include "daemon/agent/agent_daemon.h"

namespace coracle::daemon {

Result<client::RemoteOptions> AgentDaemon::read_kubeconfig() {
  config_.node_cidr.clear();
  layout_ = TRY(make_layout(config_, machine_.disk(), machine_.links()));
  if (config_.metered)
    return fail(Code::kBadRequest,
                "metered: not possible with kubeconfig, because an ordinary "
                "control plane expects a Lease every 10 s");
  cluster::KubeletCredentials::Listener& listener = *this;
  foreign_ = std::make_unique<cluster::KubeletCredentials>(machine_, config_, layout_, listener);
  TRY(foreign_->start());
  config_.node_name = layout_.node_name;
  cluster::save_node_name(machine_.disk(), config_);
  return client::RemoteOptions{.node_name = layout_.node_name,
                               .servers = {foreign_->server()},
                               .memory_path = config_.data_dir + "/memory",
                               .mark = {"user-agent", join({"coracle/", kRelease.version})},
                               .heartbeat = node::kKubeletHeartbeat,
                               .is_foreign = true};
}

Result<> AgentDaemon::connect_to_foreign() {
  if (!foreign_->has_client_certificate()) return {};
  client_->use_tls(TRY(http::make_tls_client(foreign_->client_tls(), machine_.random())
                           .with("cannot configure TLS")));
  // The API server checks a connection's certificate at every request.
  if (connected_)
    client_->reconnect("the client certificate was renewed");
  else
    client_->start(*this);
  return {};
}

void AgentDaemon::on_client_certificate() {
  if (const Result<> connected = connect_to_foreign(); !connected) end_with(connected.error());
}

void AgentDaemon::on_serving_certificate() {
  if (const Result<> used = listen_for_logs(foreign_->serving_tls()); !used) end_with(used.error());
}

void AgentDaemon::on_credentials_refused() {
  if (foreign_) foreign_->on_unauthorized();
}

// Nothing tells a node these ranges, and with wrong ones its Pods would quietly reach nobody.
Result<> AgentDaemon::check_foreign_networks(const Networks& pods) const {
  if (!Cidr(layout_.cluster_cidr.four).contains(Cidr(pods.four)))
    return fail(Code::kBadRequest,
                join({"cluster-cidr: ", config_.cluster_cidr,
                      " does not contain this node's Pod "
                      "range ",
                      pods.text(), "; use the value of kube-controller-manager"}));
  const api::ObjectRef service = client_->state().get(api::kService, "default", "kubernetes");
  const std::optional<Ip4> address =
      service ? parse_ip4(api::skim(service->text(), {"spec", "clusterIP"})) : std::nullopt;
  if (!address || layout_.service_cidr.four.contains(*address)) return {};
  return fail(Code::kBadRequest,
              join({"service-cidr: ", config_.service_cidr,
                    " does not contain the Service "
                    "kubernetes at ",
                    address->text(), "; use the service-cluster-ip-range of kube-apiserver"}));
}

}  // namespace coracle::daemon
