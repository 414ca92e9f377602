// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle node`, `coracle credential` and `coracle certificate`; credential_handler.h answers
// them.
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/command_table.h"
#include "cli/io/json_output.h"
#include "cli/io/pause.h"
#include "control/control.h"
#include "update/cli/commands.h"

namespace coracle::cli {

namespace {

constexpr Duration kPoll = milliseconds(250);
// Without visible progress. Passing the keys to another server takes several syncs in a row.
constexpr Duration kPatience = minutes(1);

Result<std::string> ask(port_linux::Machine& machine,
                        const Config& config,
                        std::vector<std::string> words) {
  words.resize(3);
  words.emplace_back(config.force ? "force" : "");
  return control::ask_daemon(machine, control::control_path(config.run_dir), words);
}

}  // namespace

Result<int> run_node(const Arguments& arguments) {
  const std::string& verb = arguments.positional[0];
  if (verb == "retire" && !arguments.positional[1].empty()) return run_retire(arguments);
  if (arguments.config.disable_eviction)
    return fail(Code::kBadRequest,
                "flag --disable-eviction is supported only by `coracle node retire`");
  if (arguments.config.force && verb != "revoke")
    return fail(Code::kBadRequest,
                "flag --force is supported only by `coracle node revoke` and `retire`");
  if (verb == "prepare-reboot") return run_prepare_reboot(arguments);
  if (arguments.config.wait || !arguments.config.timeout.empty())
    return fail(Code::kBadRequest,
                "flags --wait and --timeout are supported only by `coracle node prepare-reboot`");
  if (verb == "cancel-reboot") return run_cancel_reboot(arguments);
  if (arguments.positional[1].empty()) return usage_error(*find_verb("node"), arguments.positional);
  port_linux::Machine machine;
  print(TRY(ask(machine, arguments.config, {"node", "revoke", arguments.positional[1]})));
  return 0;
}

Result<int> run_credential(const Arguments& arguments) {
  const std::vector<std::string>& words = arguments.positional;
  if (words[0] == "list") return print_listing(arguments.config, {"credential", "list", "", ""});
  if (words[1].empty()) return usage_error(*find_verb("credential"), words);
  port_linux::Machine machine;
  print(TRY(ask(machine, arguments.config, {"credential", words[0], words[1]})));
  return 0;
}

Result<int> run_certificate(const Arguments& arguments) {
  const Config& config = arguments.config;
  const std::string& verb = arguments.positional[0];
  if ((verb == "status" && config.finish) || (config.force && !config.finish))
    return fail(Code::kBadRequest,
                "usage: coracle certificate rotate-ca [--finish [--force]] | status");
  if (verb == "status") return print_listing(config, {"certificate", "status", "", ""});
  port_linux::Machine machine;
  const char* step = config.finish ? "finish" : "begin";
  std::string status = TRY(ask(machine, config, {"certificate", step}));
  const auto has_arrived = [&] {
    return status.starts_with("rotation: complete") || status.starts_with("rotation: overlap");
  };
  Mono until = machine.clock().now() + kPatience;
  while ((!has_arrived() || status.find("waiting for") != std::string::npos) &&
         machine.clock().now() < until) {
    pause(machine, kPoll);
    const Result<std::string> now = ask(machine, config, {"certificate", "status"});
    if (!now || *now == status) continue;  // an election, for instance
    status = *now;
    until = machine.clock().now() + kPatience;
  }
  print(status);
  if (!has_arrived())
    return fail(Code::kUnavailable,
                "the CA rotation is waiting for servers; it resumes when all of them are up and "
                "run this release. Remove a lost one with `coracle member remove`");
  print(status.starts_with("rotation: overlap")
            ? "Both old and new credentials are valid now. Issue new kubeconfigs, allow two "
              "minutes for Pods to reload their tokens, then run the command again with --finish.\n"
            : "The old credentials are refused. Take a new backup and a new copy of "
              "pki/secrets.key.\n");
  return 0;
}

}  // namespace coracle::cli
