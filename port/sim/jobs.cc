// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/sim/jobs.h"

#include <algorithm>
#include <utility>

namespace coracle::port_sim {

SimQueue::SimQueue(SimQueues& owner) : Event(owner.timeline_), owner_(owner) {}

void SimQueue::set_hanging(bool is_hanging) {
  is_hanging_ = is_hanging;
  plan();
}

void SimQueue::drop_all() {
  for (const std::unique_ptr<port::Job>& job : jobs_)
    detach(*job);
  jobs_.clear();
  has_first_run_ = false;
  plan();
}

void SimQueue::enqueue(std::unique_ptr<port::Job> job) {
  set_caller(*job, *this);
  jobs_.push_back(std::move(job));
  plan();
}

void SimQueue::withdraw(port::Job& job) {
  const auto found = std::ranges::find(jobs_, &job, &std::unique_ptr<port::Job>::get);
  if (found == jobs_.begin() && has_first_run_) return;
  const std::unique_ptr<port::Job> dropped = std::move(*found);
  jobs_.erase(found);
  plan();
}

bool SimQueue::call(port::Job& job, void (*function)(void*), void* argument) {
  if (is_cancelled(job)) return false;
  function(argument);
  return true;
}

void SimQueue::plan() {
  if (jobs_.empty() || is_hanging_)
    cancel();
  else if (!scheduled())
    schedule(owner_.timeline_.now() + owner_.latency_.pick(owner_.dice_));
}

void SimQueue::fire() {
  advance();
}

// Nothing follows done(), which may destroy the queue.
void SimQueue::advance() {
  if (!std::exchange(has_first_run_, true)) {
    jobs_.front()->run();
    const Duration delay = std::exchange(owner_.report_delay, {});
    if (delay > Duration{}) schedule(owner_.timeline_.now() + delay);
    return plan();
  }
  const std::unique_ptr<port::Job> job = std::move(jobs_.front());
  jobs_.pop_front();
  has_first_run_ = false;
  plan();
  complete(*job);
}

void SimQueue::drain() {
  while (!jobs_.empty())
    advance();
}

Result<std::unique_ptr<port::Socket>> SimQueue::connect(const port::Endpoint& to, Duration) {
  TRY(check_cancelled());
  if (owner_.peer == nullptr) return fail(Code::kUnavailable, "network is unreachable");
  return owner_.peer->accept(to);
}

Result<> SimQueue::reserve_memory(size_t bytes) {
  if (bytes > owner_.job_bytes_max) return fail(Code::kTooLarge, "the memory budget is too small");
  return {};
}

Result<> SimQueue::wait(Duration time) {
  TRY(check_cancelled());
  owner_.blocked = owner_.blocked + time;
  return {};
}

Result<> SimQueue::check_cancelled() const {
  if (is_interrupted_) return fail(Code::kUnavailable, "cancelled");
  return {};
}

Mono SimQueue::now() const {
  return owner_.timeline_.now() + owner_.blocked;
}

port::Random& SimQueue::random() {
  return owner_.random_;
}

SimQueue& SimQueues::queue(port::QueueName name) {
  std::unique_ptr<SimQueue>& shared = shared_[static_cast<size_t>(name)];
  if (shared == nullptr) shared = std::make_unique<SimQueue>(*this);
  return *shared;
}

std::unique_ptr<port::JobQueue> SimQueues::create(std::string_view, port::Priority) {
  return std::make_unique<SimQueue>(*this);
}

std::unique_ptr<port::InterruptibleQueue> SimQueues::create_interruptible(std::string_view) {
  return std::make_unique<SimQueue>(*this);
}

void SimQueues::kill() {
  for (const std::unique_ptr<SimQueue>& shared : shared_) {
    if (shared != nullptr) shared->drop_all();
  }
}

}  // namespace coracle::port_sim
