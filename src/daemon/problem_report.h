// SPDX-License-Identifier: GPL-2.0-or-later
// Shows the warnings and errors of the daemon's log through the API: each is counted in a metric,
// and recorded as a Warning Event of the Node, at most every ten minutes for one kind of problem.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "cluster/report/node_warnings.h"
#include "port/linux/problem_log.h"

namespace coracle::daemon {

class ProblemReport final : port_linux::ProblemListener, port::Alarm {
 public:
  ProblemReport(api::Client& client, port::Clock& clock, std::string node_name);
  ~ProblemReport() { port_linux::listen_to_problems(nullptr); }
  ProblemReport(const ProblemReport&) = delete;
  ProblemReport& operator=(const ProblemReport&) = delete;

 private:
  void on_problem_logged() override;
  void on_alarm(port::Timer& timer) override;

  port::Clock& clock_;
  const std::string node_name_;
  cluster::NodeWarnings warnings_;
  std::unique_ptr<port::Timer> timer_;
  std::map<std::string, Mono> reported_;  // by message
};

}  // namespace coracle::daemon
