// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/problem_log.h"

#include <algorithm>
#include <utility>

#include <pthread.h>

#include "base/log_problems.h"

namespace coracle::port_linux {

namespace {

constexpr size_t kProblemsMax = 64;
constexpr size_t kProblemLineBytesMax = 1024;

pthread_mutex_t problems_mutex = PTHREAD_MUTEX_INITIALIZER;
std::vector<LoggedProblem>* problems = nullptr;  // never freed: a job may outlive main()
thread_local ProblemListener* problem_listener = nullptr;

void keep_problem(Level level, std::string_view message, std::string_view line) {
  pthread_mutex_lock(&problems_mutex);
  auto kept = std::ranges::find(*problems, message, &LoggedProblem::message);
  if (kept == problems->end() && problems->size() < kProblemsMax)
    kept = problems->insert(kept, {level, std::string(message), {}, 0});
  if (kept != problems->end()) {
    kept->line = line.substr(0, kProblemLineBytesMax);
    ++kept->count;
  }
  pthread_mutex_unlock(&problems_mutex);
  if (problem_listener != nullptr) problem_listener->on_problem_logged();
}

}  // namespace

void collect_problems() {
  if (problems == nullptr) problems = new std::vector<LoggedProblem>;
  set_problem_sink(keep_problem);
}

void listen_to_problems(ProblemListener* listener) {
  problem_listener = listener;
  deliver_problems_of_jobs();
}

std::vector<LoggedProblem> take_problems() {
  if (problems == nullptr) return {};
  pthread_mutex_lock(&problems_mutex);
  std::vector<LoggedProblem> taken = std::exchange(*problems, {});
  pthread_mutex_unlock(&problems_mutex);
  return taken;
}

void deliver_problems_of_jobs() {
  if (problems == nullptr || problem_listener == nullptr) return;
  pthread_mutex_lock(&problems_mutex);
  const bool has_any = !problems->empty();
  pthread_mutex_unlock(&problems_mutex);
  if (has_any) problem_listener->on_problem_logged();
}

}  // namespace coracle::port_linux
