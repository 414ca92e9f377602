// SPDX-License-Identifier: GPL-2.0-or-later
// port::JobQueues in virtual time. run() happens at one instant and done() at a later one, so the
// loop sees the effects of a job before its report, as with a real thread. A job cannot use the
// simulated network within that instant: it connects to a SocketPeer, and its waits advance a clock
// of its own.
#pragma once

#include <array>
#include <deque>
#include <memory>

#include "port/jobs.h"
#include "port/sim/dice.h"
#include "port/sim/timeline.h"

namespace coracle::port_sim {

struct Latency {
  Duration least = nanoseconds(50'000);
  Duration most = nanoseconds(500'000);
  Duration pick(Dice& dice) const {
    return {static_cast<int64_t>(
        dice.between(static_cast<uint64_t>(least.ns), static_cast<uint64_t>(most.ns)))};
  }
};

class SocketPeer {
 public:
  virtual Result<std::unique_ptr<port::Socket>> accept(const port::Endpoint& to) = 0;

 protected:
  ~SocketPeer() = default;
};

class SimQueues;

class SimQueue final : public port::InterruptibleQueue, port::JobContext, port::LoopCaller, Event {
 public:
  explicit SimQueue(SimQueues& owner);
  ~SimQueue() override { drop_all(); }

  // While a queue hangs, no job of it starts or is reported.
  void set_hanging(bool is_hanging);
  void drop_all();

  size_t waiting() const override { return jobs_.size(); }
  void drain() override;
  port::JobContext& context() override { return *this; }
  void interrupt() override { is_interrupted_ = true; }
  uint64_t progress() const override { return progress_; }

 private:
  void enqueue(std::unique_ptr<port::Job> job) override;
  void withdraw(port::Job& job) override;
  bool call(port::Job& job, void (*function)(void*), void* argument) override;
  void fire() override;
  void advance();  // runs the first job, or reports it
  void plan();

  Result<std::unique_ptr<port::Socket>> connect(const port::Endpoint& to, Duration) override;
  Result<> wait(Duration time) override;
  Result<> check_cancelled() const override;
  Mono now() const override;
  port::Random& random() override;
  void set_progress(uint64_t bytes) override { progress_ = bytes; }
  Result<> reserve_memory(size_t bytes) override;

  SimQueues& owner_;
  std::deque<std::unique_ptr<port::Job>> jobs_;
  bool has_first_run_ = false;
  bool is_hanging_ = false;
  bool is_interrupted_ = false;
  uint64_t progress_ = 0;
};

class SimQueues final : public port::JobQueues {
 public:
  SimQueues(Timeline& timeline, Dice& dice, const Latency& latency, port::Random& random)
      : timeline_(timeline),
        dice_(dice),
        latency_(latency),
        random_(random) {}

  SimQueue& queue(port::QueueName name) override;
  std::unique_ptr<port::JobQueue> create(std::string_view, port::Priority) override;
  std::unique_ptr<port::InterruptibleQueue> create_interruptible(std::string_view) override;
  void kill();  // The process dies, so the shared queues lose their jobs.

  SocketPeer* peer = nullptr;  // null: the network is unreachable
  Duration blocked;            // the time that jobs have spent waiting; a peer may add to it
  Duration report_delay;       // A peer sets it to delay the report of the job that is running.
  size_t job_bytes_max = SIZE_MAX;  // A job cannot wait for the loop here: it gets memory or fails.

 private:
  friend class SimQueue;

  Timeline& timeline_;
  Dice& dice_;
  const Latency& latency_;  // of the machine; may change at any time
  port::Random& random_;
  std::array<std::unique_ptr<SimQueue>, port::kQueueNameCount> shared_;
};

}  // namespace coracle::port_sim
