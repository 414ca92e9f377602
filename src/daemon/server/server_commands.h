// SPDX-License-Identifier: GPL-2.0-or-later
// What a server answers on its control socket.
#pragma once

#include <string>
#include <vector>

#include "apiserver/server.h"
#include "backup/server/backup_desk.h"
#include "control/control.h"
#include "control/credential_handler.h"
#include "control/image_control.h"
#include "control/member_desk.h"
#include "control/reboot_handler.h"
#include "control/stop_control.h"
#include "daemon/local_node.h"
#include "daemon/server/server_state.h"

namespace coracle::daemon {

class ServerCommands final : control::ControlSite, backup::RequestReplies {
 public:
  // `node` is null with disable-agent.
  ServerCommands(ServerState& state,
                 const cluster::CredentialContext& context,
                 const apiserver::ApiServer& api,
                 backup::BackupController& repository,
                 LocalNode* node);

  Result<> listen();

 private:
  void on_command(uint64_t token, const std::vector<std::string>& words) override;
  void reply(uint64_t token, const Result<std::string>& text) override {
    control_.answer(token, text);
  }
  void show_progress(uint64_t token, uint64_t bytes) override {
    control_.notify(token, {.done = bytes});
  }
  Result<std::string> answer(const std::vector<std::string>& words);
  Result<std::string> health();
  Result<std::string> rotate_secrets_key();

  ServerState& state_;
  const apiserver::ApiServer& api_;
  backup::BackupController& repository_;
  LocalNode* const node_;
  control::ControlServer control_;
  control::ImageControl images_;
  control::StopControl stops_;
  control::BackupDesk backups_;
  control::MemberDesk members_;
  control::CredentialHandler credentials_;
  control::RebootHandler reboots_;
};

}  // namespace coracle::daemon
