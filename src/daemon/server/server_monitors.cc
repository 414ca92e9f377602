// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/server_monitors.h"

#include "base/log.h"

namespace coracle::daemon {

ServerMonitors::ServerMonitors(ServerState& state,
                               ControlPlane& control_plane,
                               api::Client& client,
                               cluster::JoinSite& joins)
    : state_(state),
      store_damage_({state.platform, *state.store, client, state.store_options.directory,
                     state.node_name(),
                     [&state](Error error) { state.inputs.post(std::move(error)); }}),
      store_failure_({state.platform, state.store->membership(), state.identity, state.options(),
                      state.inputs}),
      revocations_(state.platform, *state.store, state.options().data_dir),
      search_responder_(
          state.store->membership(), *state.store, state.identity, state.layout().port),
      former_cluster_({state.platform, state.platform.datagrams(), state.store->membership(),
                       client, joins, state.identity, state.options(), state.is_first_start},
                      [&state] { state.inputs.post(Input::kFormerClusterFound); }),
      skipped_keys_(
          cluster::warn_about_skipped_keys(client, state.platform.clock(), state.options())),
      quarantine_(cluster::QuarantineReport::start(
          client, state.platform.clock(), state.platform.random(), state.node_name())),
      problems_(client, state.platform.clock(), state.node_name()),
      ignored_options_(client, state.platform.clock(), state.node_name(), "OptionsIgnored"),
      settings_(state.record_context(),
                client,
                state.config.given_settings(),
                {this, &ServerMonitors::on_settings}),
      address_(state.platform, state.options(), state.layout(), client, state.inputs),
      heap_(state, control_plane),
      pause_(state, control_plane, heap_) {
  state.peers->use_responder(&search_responder_);
  state.peers->report_callers_to(&former_cluster_);
}

ServerMonitors::~ServerMonitors() {
  state_.peers->use_responder(nullptr);
  state_.peers->report_callers_to(nullptr);
}

void ServerMonitors::on_settings(const cluster::SettingValues& values) {
  const Result<Config> wanted = state_.config.try_settings(values);
  if (wanted &&
      (state_.has_outdated_store_options() ||
       cluster::settings_in_force(*wanted) != cluster::settings_in_force(state_.options()))) {
    LOG(kInfo, "daemon: the cluster's settings have changed; restarting",
        kv("settings", cluster::settings_text(values)));
    return state_.inputs.post(Input::kSettingsChanged);
  }
  const std::string problem =
      wanted ? cluster::ignored_options(state_.config.given_settings(), *wanted)
             : "this server cannot use the cluster's settings: " + wanted.error().message;
  if (!problem.empty())
    LOG(kWarn, "daemon: options differ from the cluster's settings", kv("error", problem));
  ignored_options_.set(problem);
}

}  // namespace coracle::daemon
