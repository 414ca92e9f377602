// SPDX-License-Identifier: GPL-2.0-or-later
// The command line: finds the command in command_table.h, reads its arguments and runs it.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/io/command_io.h"

namespace coracle::cli {

// What the layer above provides.
struct Daemon {
  Result<int> (*run)(const Config& config);  // a server or an agent, until it is stopped
  Result<> (*check)(const Config& config);   // as run() does before it changes anything
};

// Returns the exit code: 0 done, 1 failed, 2 used wrongly.
int run_command_line(std::span<const std::string> given,
                     Environment environment,
                     const Daemon& daemon);

// --- The verbs' functions, in files named *_command.cc.
Result<int> run_kubeconfig(const Arguments& arguments);
Result<int> run_image(const Arguments& arguments);
Result<int> run_volume(const Arguments& arguments);
Result<int> run_status(const Arguments& arguments);
Result<int> run_check(const Arguments& arguments);
Result<int> run_logs(const Arguments& arguments);
Result<int> run_diagnostics(const Arguments& arguments);
Result<int> run_support_bundle(const Arguments& arguments);
Result<int> run_ui(const Arguments& arguments);
Result<int> run_stop(const Arguments& arguments);
Result<int> run_reset(const Arguments& arguments);
Result<int> run_retire(const Arguments& arguments);
Result<int> run_token(const Arguments& arguments);
Result<int> run_node(const Arguments& arguments);
Result<int> run_credential(const Arguments& arguments);
Result<int> run_certificate(const Arguments& arguments);
Result<int> run_member(const Arguments& arguments);
Result<int> run_leader(const Arguments& arguments);
Result<int> run_secrets(const Arguments& arguments);
Result<int> run_backup(const Arguments& arguments);
Result<int> run_restore(const Arguments& arguments);
Result<int> run_version(const Arguments& arguments);
Result<int> run_help(const Arguments& arguments);
Result<int> run_completion(const Arguments& arguments);

Result<> finish_interrupted_reset(const Config& config);  // before a daemon starts

}  // namespace coracle::cli
