// SPDX-License-Identifier: GPL-2.0-or-later
// The charge of an interruptible queue's running job to the memory budget, which lives on the loop.
#pragma once

#include <optional>

#include "budget/pool.h"
#include "port/job_context.h"

namespace coracle::port_linux {

class RunningJob {
 public:
  // As port::Job::call_on_loop().
  virtual bool call_on_loop(void (*function)(void*), void* argument) = 0;

 protected:
  ~RunningJob() = default;
};

class JobMemory final : budget::Waiter {
 public:
  JobMemory(budget::Pool& pool, RunningJob& job) : pool_(pool), job_(job) {}

  Result<> reserve(size_t bytes, port::JobContext& context);  // on the job's thread
  void release() { reservation_.close(); }                    // on the loop

 private:
  void request();
  void on_granted(budget::Reservation&) override { outcome_.emplace(); }
  void on_refused(budget::Reservation&, const Error& why) override;

  budget::Pool& pool_;
  RunningJob& job_;
  size_t wanted_ = 0;
  std::optional<Result<>> answer_;  // the thread's copy of `outcome_`
  // Only the loop uses these.
  budget::Reservation reservation_{budget::Purpose::kImage};
  std::optional<Result<>> outcome_;
};

}  // namespace coracle::port_linux
