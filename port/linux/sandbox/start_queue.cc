// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/sandbox/start_queue.h"

#include <algorithm>
#include <utility>

namespace coracle::port_linux {

StartQueue::Turn::Turn(StartQueue& queue, Sender& sender, std::string record)
    : queue_(queue),
      sender_(sender),
      record_(std::move(record)) {
  queue_.turns_.push_back(this);
  queue_.begin_turns();
}

// The next turn begins later, because its owner may be the one that is being destroyed.
StartQueue::Turn::~Turn() {
  queue_.turns_.remove(this);
  if (queue_.timer_ != nullptr) queue_.timer_->arm(queue_.clock_.now());
}

void StartQueue::Turn::begin() {
  if (begun_) return;
  begun_ = queue_.clock_.now();
  sender_.send(std::exchange(record_, {}));
}

void StartQueue::begin_turns() {
  const Mono now = clock_.now();
  size_t counted = 0;
  Mono first_end = now + kCountedFor;
  for (Turn* turn : turns_) {
    if (counted < kConcurrentMax) turn->begin();
    if (!turn->begun_) {
      if (timer_ == nullptr) timer_ = clock_.timer(*this);
      return timer_->arm(first_end);
    }
    if (*turn->begun_ + kCountedFor <= now) continue;
    ++counted;
    first_end = std::min(first_end, *turn->begun_ + kCountedFor);
  }
}

}  // namespace coracle::port_linux
