// SPDX-License-Identifier: GPL-2.0-or-later
// port::JobQueues on threads. Besides those of the Pods' sandboxes, Coracle has no other threads.
#pragma once

#include <array>
#include <memory>

#include "port/jobs.h"
#include "port/linux/loop.h"

namespace coracle::budget {
struct Budget;
}

namespace coracle::port_linux {

class JobDispatcher;

class ThreadQueues final : public port::JobQueues {
 public:
  ThreadQueues(Loop& loop, const std::unique_ptr<budget::Budget>& budget);
  // The program exits or restarts, so saves and interrupted jobs get a few seconds to finish. A
  // job that still runs after that is leaked. All queues from create() must be gone.
  ~ThreadQueues();
  ThreadQueues(const ThreadQueues&) = delete;
  ThreadQueues& operator=(const ThreadQueues&) = delete;

  port::JobQueue& queue(port::QueueName name) override;
  std::unique_ptr<port::JobQueue> create(std::string_view name, port::Priority priority) override;
  std::unique_ptr<port::InterruptibleQueue> create_interruptible(std::string_view name) override;

 private:
  const std::unique_ptr<budget::Budget>& budget_;  // The machine replaces it once, at the start.
  std::unique_ptr<JobDispatcher> dispatcher_;
  std::array<std::unique_ptr<port::JobQueue>, port::kQueueNameCount> shared_;
};

}  // namespace coracle::port_linux
