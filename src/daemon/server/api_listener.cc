// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/api_listener.h"

namespace coracle::daemon {

namespace {

cluster::JoinTerms join_terms(const ServerState& state) {
  const Layout& layout = state.layout();
  cluster::JoinTerms terms;
  terms.server_names = layout.server_names;
  terms.cluster_cidr = layout.cluster_cidr.text();
  terms.service_cidr = layout.service_cidr.text();
  terms.cluster_dns = layout.cluster_dns.text();
  terms.cluster_domain = state.options().cluster_domain;
  terms.own_address = layout.advertised;
  terms.certificate_life = state.config.settings().certificate_life;
  return terms;
}

}  // namespace

ApiListener::ApiListener(ServerState& state, ControlPlane& control_plane)
    : state_(state),
      tunnels_(control_plane.api(), control_plane.client(), state.platform.clock()),
      dialer_({*state.store, state.store->membership(), tunnels_, state.platform.clock(),
               state.platform.network(), state.platform.random(), state.identity}),
      joins_(tunnels_,
             control_plane.client(),
             state.record_context(),
             state.platform.budget().joins,
             state.identity,
             join_terms(state)),
      http_(state.platform.clock(), state.platform.budget(), joins_) {
  control_plane.nodes().use_dialer(dialer_);
  if (state.peers->transport() == nullptr) return;
  admission_ = std::make_unique<cluster::MemberAdmission>(
      state.store->membership(), state.platform.clock(), state.identity, state.vault);
  joins_.admit_servers_by(admission_.get());
}

Result<> ApiListener::listen() {
  for (const Ip& address : state_.layout().listen_addresses)
    TRY(http_.listen(state_.platform.network(), {address.text(), state_.layout().port}));
  return state_.platform.listen_on_host(
      http_, {state_.layout().bind_address.text(), state_.layout().port});
}

}  // namespace coracle::daemon
