// SPDX-License-Identifier: GPL-2.0-or-later
// What a server answers on its control socket.
#include "cluster/time/clock_problem.h"
#include "control/health.h"
#include "daemon/server/server.h"

namespace coracle::daemon {

Result<std::string> Server::health() {
  TRY(control::check_member_health(*store_));
  if (config_.disable_agent) return std::string();
  TRY(node_->check_runtime());
  TRY(control::check_node_health(*store_, layout_.node_name,
                                 control::read_boot_id(machine_.disk())));
  return std::string();
}

void Server::on_command(uint64_t token, const std::vector<std::string>& words) {
  if (words.size() == 1 && words[0] == control::kHealthCommand)
    return control_.answer(token, health());
  if (config_.disable_agent && control::is_image_command(words))
    return control_.answer(
        token, fail(Code::kConflict, "this server runs with disable-agent and has no images"));
  if (stops_.take(token, words, node_ ? node_->agent() : nullptr)) return;
  const bool taken = images_.take(token, words) || members_->take(token, words) ||
                     backups_.take(token, words) || credentials_->take(token, words) ||
                     reboots_->take(token, words);
  if (taken) return;
  if (words.size() == 1 && words[0] == "api-vip")
    return control_.answer(token, api_vip_url(config_));
  if (words.size() == 1 && words[0] == "settings") {
    const std::string text =
        cluster::settings_text(cluster::cluster_settings(*store_, given_settings_));
    return control_.answer(token, text.empty() ? text : join({"settings: ", text, "\n"}));
  }
  if (words.size() == 1 && words[0] == "clock")
    return control_.answer(
        token, cluster::clock_status_text(machine_.clock().trusted(), time_->problem()));
  if (words.size() != 2 || words[0] != "secrets" || words[1] != "rotate")
    return control_.answer(token, fail(Code::kBadRequest, std::string(control::kUnknownToServer)));
  // Servers may disagree about the key that wraps the new one.
  const cluster::RotationPhase phase = cluster::find_rotation_record(*store_).phase;
  if (phase == cluster::RotationPhase::kDistributing || phase == cluster::RotationPhase::kSwitching)
    return control_.answer(token, fail(Code::kConflict,
                                       "cannot rotate the Secrets key during a CA rotation; see "
                                       "`coracle certificate status`"));
  Result<> asked = vault_.renew();
  if (!asked) return control_.answer(token, std::move(asked).error());
  control_.answer(token, std::string("Secrets are encrypted with a new key from now on\n"));
}

}  // namespace coracle::daemon
