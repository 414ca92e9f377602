// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/hooks.h"

#include "base/bytes.h"

namespace coracle::backup {

// As in Velero's internal/hook/item_hook_handler.go, invalid values give the defaults, a command
// that is no JSON list is one word, and the keys without a phase are those of the pre hook.
std::optional<BackupHook> backup_hook(json::Node pod, HookPhase phase) {
  const json::Node annotations = pod["metadata"]["annotations"];
  std::string_view prefix = phase == HookPhase::kPre ? "pre." : "post.";
  const auto value = [&](std::string_view key) {
    return annotations[join({prefix, "hook.backup.velero.io/", key})].string();
  };
  if (phase == HookPhase::kPre && value("command").empty()) prefix = {};
  const std::string_view command = value("command");
  if (command.empty()) return std::nullopt;
  BackupHook hook{std::string(value("container")), std::string(command)};
  if (hook.container.empty()) hook.container = pod["spec"]["containers"].first()["name"].string();
  json::Tree tree;
  if (!command.starts_with('[') || !tree.parse(command)) {
    hook.command = "[";
    json::write_string(hook.command, command);
    hook.command += "]";
  }
  if (const Duration timeout = parse_duration(value("timeout")).value_or(Duration());
      timeout.ns > 0)
    hook.timeout = std::min(timeout, minutes(7 * 24 * 60));
  hook.may_fail = value("on-error") == "Continue";
  return hook;
}

}  // namespace coracle::backup
