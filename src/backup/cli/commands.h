// SPDX-License-Identifier: GPL-2.0-or-later
// The commands that work on the backups in a repository.
#pragma once

#include "backup/cli/backup_source.h"
#include "cli/io/command_io.h"

namespace coracle::cli {

// `coracle backup SUBCOMMAND`. Without a location among their operands, they use the cluster's
// settings, and pass themselves on to the server that they need.
Result<int> list_backups(const Arguments& arguments);
Result<int> verify_in_repository(const Arguments& arguments);
Result<int> restore_claim(const Arguments& arguments);
Result<int> request_backup(const Arguments& arguments);  // now and delete

// The server that has the cluster's directory of backups, if that is not this one.
std::string other_holder(const backup::Target& target);
Result<int> run_on_server(const std::string& server, Arguments arguments);

Result<std::string> named_series(const Config& config, const std::string& claim);

// `coracle restore`. For a file, `id` is empty.
Result<std::string> restore_state(port_linux::Machine& machine,
                                  const Config& config,
                                  const store::Member& self,
                                  const std::string& from,
                                  std::string_view id);

}  // namespace coracle::cli
