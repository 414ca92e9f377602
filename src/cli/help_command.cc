// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle help`.
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/command_table.h"
#include "cli/help_text.h"
#include "cli/reference.h"

namespace coracle::cli {

Result<int> run_help(const Arguments& arguments) {
  const std::string& format = arguments.config.format;
  if (arguments.positional.empty()) {
    print(format == "man"        ? man_page()
          : format == "markdown" ? configuration_page()
                                 : command_overview());
    return 0;
  }
  if (format != "text")
    return fail(Code::kBadRequest,
                join({"--format ", format, " covers all commands: omit the command name"}));
  const Verb* verb = find_verb(arguments.positional[0]);
  if (verb == nullptr) return unknown_command(arguments.positional[0]);
  print(command_help(*verb));
  return 0;
}

}  // namespace coracle::cli
