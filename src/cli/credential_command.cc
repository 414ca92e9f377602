// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle node`, `coracle credential` and `coracle certificate`; credential_handler.h answers
// them.
#include "base/bytes.h"
#include "cli/cli.h"
#include "cluster/host.h"
#include "control/control.h"

namespace coracle::cli {

namespace {

constexpr Duration kPoll = milliseconds(250);
constexpr Duration kPatience = seconds(20);  // without progress

Result<std::string> ask(port_linux::Machine& machine,
                        const Config& config,
                        std::vector<std::string> words) {
  words.resize(3);
  words.emplace_back(config.force ? "force" : "");
  return control::ask_daemon(machine, control::control_path(config.run_dir), words);
}

}  // namespace

Result<int> run_node(const Arguments& arguments) {
  if (arguments.positional[0] != "revoke" || arguments.positional[1].empty())
    return fail(Code::kBadRequest, "usage: coracle node revoke NAME");
  port_linux::Machine machine;
  print(TRY(ask(machine, arguments.config, {"node", "revoke", arguments.positional[1]})));
  return 0;
}

Result<int> run_credential(const Arguments& arguments) {
  const std::vector<std::string>& words = arguments.positional;
  const bool list = words[0] == "list" && words.size() == 1;
  if (!list && (words[0] != "revoke" || words.size() != 2 || words[1].empty()))
    return fail(Code::kBadRequest, "usage: coracle credential list | revoke ID | revoke USER");
  port_linux::Machine machine;
  print(TRY(ask(machine, arguments.config, {"credential", words[0], list ? "" : words[1]})));
  return 0;
}

Result<int> run_certificate(const Arguments& arguments) {
  const Config& config = arguments.config;
  const std::string& verb = arguments.positional[0];
  if ((verb != "rotate-ca" && (verb != "status" || config.finish)) ||
      (config.force && !config.finish))
    return fail(Code::kBadRequest,
                "usage: coracle certificate rotate-ca [--finish [--force]] | status");
  port_linux::Machine machine;
  const char* step = verb == "status" ? "status" : config.finish ? "finish" : "begin";
  std::string status = TRY(ask(machine, config, {"certificate", step}));
  const auto has_arrived = [&] {
    return status.starts_with("rotation: complete") || status.starts_with("rotation: overlap");
  };
  Mono until = machine.clock().now() + kPatience;
  while (verb != "status" && (!has_arrived() || status.find("waiting for") != std::string::npos) &&
         machine.clock().now() < until) {
    cluster::pause(machine, kPoll);
    const Result<std::string> now = ask(machine, config, {"certificate", "status"});
    if (!now || *now == status) continue;  // an election, for instance
    status = *now;
    until = machine.clock().now() + kPatience;
  }
  print(status);
  if (verb == "status") return 0;
  if (!has_arrived())
    return fail(Code::kUnavailable,
                "the rotation continues by itself when all servers run this release; remove a lost "
                "one with `coracle member remove`");
  print(status.starts_with("rotation: overlap")
            ? "Old and new credentials work now. Issue new kubeconfigs, give Pods two minutes to "
              "read their tokens, then add --finish.\n"
            : "The old credentials are refused. Take a new backup and a new copy of "
              "pki/secrets.key.\n");
  return 0;
}

}  // namespace coracle::cli
