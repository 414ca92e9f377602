// SPDX-License-Identifier: GPL-2.0-or-later
// A clock and a job queue for a store that is opened without an event loop.
#pragma once

#include <deque>
#include <memory>
#include <utility>

#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::store {

// Time does not pass, no timer fires and no turn ends.
class StoppedClock final : public port::Clock {
 public:
  Mono now() const override { return {}; }
  Wall wall() const override { return {}; }
  std::unique_ptr<port::Timer> timer(port::Alarm&) override { return std::make_unique<Timer>(); }
  void at_turn_end(port::TurnEnd&) override {}

 private:
  class Timer final : public port::Timer {
   public:
    void arm(Mono) override { armed_ = true; }
    void disarm() override { armed_ = false; }
    bool armed() const override { return armed_; }

   private:
    bool armed_ = false;
  };
};

// Runs its jobs on the caller's thread when it is drained.
class InlineQueue final : public port::JobQueue {
 public:
  size_t waiting() const override { return jobs_.size(); }
  void drain() override {
    while (!jobs_.empty()) {
      const std::unique_ptr<port::Job> job = std::move(jobs_.front());
      jobs_.pop_front();
      job->run();
      complete(*job);
    }
  }

 private:
  void enqueue(std::unique_ptr<port::Job> job) override { jobs_.push_back(std::move(job)); }
  void withdraw(port::Job& job) override {
    std::erase_if(jobs_, [&](const auto& each) { return each.get() == &job; });
  }

  std::deque<std::unique_ptr<port::Job>> jobs_;
};

}  // namespace coracle::store
