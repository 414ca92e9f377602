// SPDX-License-Identifier: GPL-2.0-or-later
// port::JobContext with blocking sockets. The loop may call interrupt() and progress() at any time.
#pragma once

#include <atomic>

#include "port/job_context.h"
#include "port/linux/job_memory.h"
#include "port/linux/os_error.h"
#include "port/linux/random.h"

namespace coracle::port_linux {

class ThreadContext final : public port::JobContext {
 public:
  ThreadContext(budget::Pool& memory, RunningJob& job);
  void release_memory() { memory_.release(); }  // on the loop, when a job is done or abandoned
  void interrupt();
  uint64_t progress() const { return uint64_t{progress_kib_} * 1024; }

  Result<std::unique_ptr<port::Socket>> connect(const port::Endpoint& to,
                                                Duration timeout) override;
  Result<> wait(Duration time) override;
  Result<> check_cancelled() const override;
  Mono now() const override;
  port::Random& random() override { return random_; }
  void set_progress(uint64_t bytes) override {
    progress_kib_ = static_cast<uint32_t>(bytes / 1024);
  }
  Result<> reserve_memory(size_t bytes) override { return memory_.reserve(bytes, *this); }

 private:
  JobMemory memory_;
  Fd interrupt_event_;
  std::atomic<bool> is_interrupted_ = false;
  std::atomic<uint32_t> progress_kib_ = 0;  // 64-bit atomics need libatomic on ARMv5
  KernelRandom random_;
};

}  // namespace coracle::port_linux
