// SPDX-License-Identifier: GPL-2.0-or-later
// Decides whether a command concerns this machine, or the cluster of the user's kubeconfig.
#pragma once

#include "api/commands/remote_commands.h"
#include "config/config.h"

namespace coracle::cli {

// As opposed to an option from a file or the environment.
bool has_flag(std::span<const std::string> words, std::string_view flag);

// On a device, only --node, --context and --server reach out: `coracle health` must never pass
// because another device is healthy. `command` is null for those that consist of API requests, and
// `words` are the arguments as the user wrote them.
bool uses_user_kubeconfig(port::Disk& disk,
                          const Config& config,
                          const api::RemoteCommand* command,
                          std::span<const std::string> words);

}  // namespace coracle::cli
