// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/blocking.h"

#include <utility>

namespace coracle {
namespace {

thread_local const RunningLoop* running_loop = nullptr;

}  // namespace

[[gnu::weak]] void before_blocking_call(std::string_view, std::string_view) {}

RunningLoop::RunningLoop(std::string_view data, std::string_view run)
    : data_directory(data),
      run_directory(run) {
  running_loop = this;
}

RunningLoop::~RunningLoop() {
  running_loop = nullptr;
}

const RunningLoop* RunningLoop::current() {
  return running_loop;
}

BlockingScope::BlockingScope(BlockingReason) : loop_(std::exchange(running_loop, nullptr)) {}

BlockingScope::~BlockingScope() {
  running_loop = loop_;
}

}  // namespace coracle
