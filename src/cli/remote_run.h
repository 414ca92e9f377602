// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a command on a device through the API, with the files and streams of this process.
#pragma once

#include <span>
#include <string>

#include "api/commands/remote_commands.h"
#include "cli/command_table.h"

namespace coracle::cli {

// `words` are the arguments as the user wrote them.
Result<int> run_remotely(const Verb& verb,
                         const api::RemoteCommand& command,
                         Arguments arguments,
                         std::span<const std::string> words);

}  // namespace coracle::cli
