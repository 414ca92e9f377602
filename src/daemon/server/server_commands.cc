// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/server_commands.h"

#include "cluster/settings/settings_keeper.h"
#include "cluster/time/clock_problem.h"
#include "control/health.h"

namespace coracle::daemon {

ServerCommands::ServerCommands(ServerState& state,
                               const cluster::CredentialContext& context,
                               const apiserver::ApiServer& api,
                               backup::BackupController& repository,
                               LocalNode* node)
    : state_(state),
      api_(api),
      repository_(repository),
      node_(node),
      control_(*this),
      images_(control_),
      stops_(control_, state.options().shutdown_grace_period),
      backups_(control_, state.platform.disk()),
      members_(state.store->membership(), *state.peers, state.platform.clock(), control_),
      credentials_(context, control_),
      reboots_(context,
               control_,
               {state.node_name(), control::read_boot_id(state.platform.disk()), node != nullptr}) {
  backups_.open({*state.store, state.vault, state.platform.clock(), state.platform.queues(),
                 state.options(), state.node_name(), repository});
  backups_.report_through(context.client);
}

Result<> ServerCommands::listen() {
  return control_.listen(state_.platform.network(),
                         control::control_path(state_.options().run_dir));
}

void ServerCommands::on_command(uint64_t token, const std::vector<std::string>& words) {
  if (node_ == nullptr && control::is_image_command(words))
    return control_.answer(
        token, fail(Code::kConflict, "this server runs with disable-agent and has no images"));
  node::Agent* const agent = node_ != nullptr ? node_->agent() : nullptr;
  if (agent != nullptr) images_.open(agent->images());
  const bool taken = stops_.take(token, words, agent) || images_.take(token, words) ||
                     members_.take(token, words) || backups_.take(token, words) ||
                     credentials_.take(token, words) || reboots_.take(token, words) ||
                     repository_.take_command(token, words, *this);
  if (!taken) control_.answer(token, answer(words));
}

Result<std::string> ServerCommands::answer(const std::vector<std::string>& words) {
  const std::string_view word = words.size() == 1 ? words[0] : std::string_view();
  if (word == control::kHealthCommand) return health();
  if (is_network_command(words)) return answer_network_command(node_, words);
  if (word == "api-vip") return api_vip_url(state_.options());
  if (word == "settings") {
    const std::string text = cluster::settings_text(
        cluster::cluster_settings(*state_.store, state_.config.given_settings()));
    return text.empty() ? text : join({"settings: ", text, "\n"});
  }
  if (word == "clock")
    return cluster::clock_status_text(state_.platform.clock().trusted(), state_.time->problem());
  if (words.size() == 2 && words[0] == "secrets" && words[1] == "rotate")
    return rotate_secrets_key();
  return fail(Code::kBadRequest, "unknown command; if Coracle was upgraded, restart the daemon");
}

Result<std::string> ServerCommands::health() {
  TRY(control::check_member_health(*state_.store));
  if (!api_.ready()) return fail(Code::kUnavailable, "this server's API is not ready yet");
  if (node_ == nullptr) return std::string();
  TRY(node_->check_runtime());
  TRY(control::check_node_health(*state_.store, state_.node_name(),
                                 control::read_boot_id(state_.platform.disk())));
  return std::string();
}

Result<std::string> ServerCommands::rotate_secrets_key() {
  // Servers may disagree about the key that wraps the new one.
  const cluster::RotationPhase phase = cluster::find_rotation_record(*state_.store).phase;
  if (phase == cluster::RotationPhase::kDistributing || phase == cluster::RotationPhase::kSwitching)
    return fail(
        Code::kConflict,
        "cannot rotate the Secrets key during a CA rotation; see `coracle certificate status`");
  TRY(state_.vault.renew());
  return std::string(
      "Secrets are encrypted with a new key from now on\n"
      "New backups need it: run `coracle secrets export` again, and keep that file on another "
      "machine\n");
}

}  // namespace coracle::daemon
