// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/problem_report.h"

#include <utility>

#include "base/metrics.h"

namespace coracle::daemon {

namespace {

constexpr Duration kCollectProblemsFor = seconds(1);
constexpr Duration kRepeatProblemAfter = minutes(10);

constinit metrics::Family problem_count({metrics::Endpoint::kBoth, metrics::Type::kCounter,
                                         "coracle_problems_total",
                                         "Logged warnings and errors that need a person.",
                                         "level,problem"});

}  // namespace

ProblemReport::ProblemReport(api::Client& client, port::Clock& clock, std::string node_name)
    : clock_(clock),
      node_name_(std::move(node_name)),
      warnings_(client, clock),
      timer_(clock.timer(*this)) {
  port_linux::listen_to_problems(this);
}

void ProblemReport::on_problem_logged() {
  if (!timer_->armed()) timer_->arm(clock_.now() + kCollectProblemsFor);
}

void ProblemReport::on_alarm(port::Timer&) {
  const Mono now = clock_.now();
  std::erase_if(reported_, [&](const auto& at) { return now - at.second >= kRepeatProblemAfter; });
  for (const port_linux::LoggedProblem& problem : port_linux::take_problems()) {
    const bool is_error = problem.level == Level::kError;
    problem_count.add({is_error ? "error" : "warning", problem.message}, problem.count);
    if (!reported_.emplace(problem.message, now).second) continue;
    warnings_.add(node_name_, is_error ? "DaemonError" : "DaemonWarning", problem.line);
  }
}

}  // namespace coracle::daemon
