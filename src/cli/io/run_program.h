// SPDX-License-Identifier: GPL-2.0-or-later
// Runs another program for a command, with this one's environment and standard error.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace coracle::cli {

struct ProgramCall {
  std::vector<std::string> arguments;         // The first is searched in PATH.
  std::vector<std::string> environment = {};  // NAME=VALUE
  bool keeps_input = false;                   // otherwise /dev/null
  bool waits = true;                          // for its end and its output
};

// Its standard output, of at most 4 MiB. Any exit status but 0 is an error.
Result<std::string> run_program(ProgramCall call);

}  // namespace coracle::cli
