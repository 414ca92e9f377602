// SPDX-License-Identifier: GPL-2.0-or-later
// The reboot lock behind `coracle node prepare-reboot`: one record in the store names the server
// that may be down, and the boot in which it asked. It has no expiry, since clocks may be wrong; it
// ends when that server is healthy in another boot, or is no member any more.
#pragma once

#include <list>
#include <memory>
#include <string>
#include <vector>

#include "cluster/rotation/ca_rotation.h"
#include "control/control.h"

namespace coracle::control {

class RebootHandler final : port::Alarm {
 public:
  struct Self {
    std::string name;
    std::string boot_id;
    bool has_agent = true;
  };

  RebootHandler(const cluster::CredentialContext& context, ControlReplies& replies, Self self);
  ~RebootHandler();
  RebootHandler(const RebootHandler&) = delete;
  RebootHandler& operator=(const RebootHandler&) = delete;

  // "reboot servers": the CA and the other members, as JSON. "reboot lock". "reboot unlock NAME".
  bool take(uint64_t token, const std::vector<std::string>& words);  // false: not for this handler

 private:
  class Command;

  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;
  std::string other_servers_json() const;
  bool is_held(json::Node record) const;
  bool is_of_previous_boot(json::Node record) const;

  cluster::CredentialContext context_;
  ControlReplies& replies_;
  const Self self_;
  const std::string record_name_;
  std::unique_ptr<port::Timer> timer_;
  std::list<Command> commands_;
  Handle subscription_;
};

}  // namespace coracle::control
