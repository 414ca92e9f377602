// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle member`, `coracle leader` and `coracle secrets`: questions and orders to the server on
// this machine.
#include "base/bytes.h"
#include "cli/cli.h"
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
  const std::string& what = arguments.positional[0];
  const bool list = what == "list" && arguments.positional.size() == 1;
  const bool one = (what == "remove" || what == "promote") && arguments.positional.size() == 2;
  if (!list && !one)
    return fail(Code::kBadRequest, "usage: coracle member list | remove NAME | promote NAME");
  return order(arguments, "member");
}

Result<int> run_leader(const Arguments& arguments) {
  if (arguments.positional[0] != "transfer")
    return fail(Code::kBadRequest, "usage: coracle leader transfer [NAME]");
  return order(arguments, "leader");
}

Result<int> run_secrets(const Arguments& arguments) {
  if (arguments.positional[0] != "rotate")
    return fail(Code::kBadRequest, "usage: coracle secrets rotate");
  return order(arguments, "secrets");
}

}  // namespace coracle::cli
