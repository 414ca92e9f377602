// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle member`, `coracle leader` and `coracle secrets`: questions and orders to the server on
// this machine.
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/json_output.h"
#include "cli/io/status_device.h"
#include "control/control.h"

namespace coracle::cli {

namespace {

Result<int> order(const Arguments& arguments, std::string_view verb) {
  port_linux::Machine machine;
  std::vector<std::string> words{std::string(verb)};
  words.insert(words.end(), arguments.positional.begin(), arguments.positional.end());
  print(TRY(control::ask_daemon(machine, control::control_path(arguments.config.run_dir), words)));
  return 0;
}

}  // namespace

Result<int> run_member(const Arguments& arguments) {
  if (arguments.positional[0] == "list") return print_listing(arguments.config, {"member", "list"});
  return order(arguments, "member");
}

Result<int> run_leader(const Arguments& arguments) {
  return order(arguments, "leader");
}

Result<int> run_secrets(const Arguments& arguments) {
  if (arguments.positional[0] != "export") return order(arguments, "secrets");
  port_linux::Machine machine;
  TRY(refuse_on_agent(machine.disk(), arguments.config));
  print(TRY(machine.disk().read_file(arguments.config.data_dir + "/pki/secrets.key")));
  return 0;
}

}  // namespace coracle::cli
