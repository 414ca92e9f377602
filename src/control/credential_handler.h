// SPDX-License-Identifier: GPL-2.0-or-later
// Answers `coracle node`, `credential`, `certificate` and `kubeconfig` on the local socket. They do
// not go through the API, so they work although the administrator's credential is revoked.
#pragma once

#include <list>
#include <string>
#include <vector>

#include "cluster/rotation/ca_rotation.h"
#include "control/control.h"

namespace coracle::control {

inline constexpr size_t kCredentialIdLength = 12;  // the first digits of a serial number

class CredentialHandler final {
 public:
  CredentialHandler(const cluster::CredentialContext& context, ControlReplies& replies);
  ~CredentialHandler();
  CredentialHandler(const CredentialHandler&) = delete;
  CredentialHandler& operator=(const CredentialHandler&) = delete;

  bool take(uint64_t token, const std::vector<std::string>& words);  // false: not for this handler

 private:
  class Command;

  cluster::CredentialContext context_;
  ControlReplies& replies_;
  cluster::CaRotation rotation_;
  std::list<Command> commands_;
};

}  // namespace coracle::control
