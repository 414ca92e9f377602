// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the warnings and errors that any thread logs, until the event loop takes them. It belongs
// to the process, so it also holds those from before the API was available.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/log.h"

namespace coracle::port_linux {

struct LoggedProblem {
  Level level = Level::kWarn;
  std::string message;  // the same for all problems of one kind
  std::string line;     // the latest, with its fields
  uint64_t count = 0;
};

class ProblemListener {
 public:
  virtual void on_problem_logged() = 0;  // on the loop, possibly from inside LOG()

 protected:
  ~ProblemListener() = default;
};

void collect_problems();                             // from now on; before any thread exists
void listen_to_problems(ProblemListener* listener);  // on the loop; null ends it
std::vector<LoggedProblem> take_problems();          // one for each message
void deliver_problems_of_jobs();                     // on the loop, after jobs have run

}  // namespace coracle::port_linux
