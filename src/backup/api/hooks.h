// SPDX-License-Identifier: GPL-2.0-or-later
// Velero's backup hooks, as the annotations of a Pod give them.
#pragma once

#include <optional>
#include <string>

#include "base/time.h"
#include "json/tree.h"

namespace coracle::backup {

enum class HookPhase : uint8_t { kPre, kPost };

struct BackupHook {
  std::string container;
  std::string command;  // a JSON list
  Duration timeout = seconds(30);
  bool may_fail = false;
};

std::optional<BackupHook> backup_hook(json::Node pod, HookPhase phase);

}  // namespace coracle::backup
