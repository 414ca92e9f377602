// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/job_context.h"

#include <sys/eventfd.h>
#include <uv.h>

#include "port/linux/blocking_socket.h"

namespace coracle::port_linux {

ThreadContext::ThreadContext(budget::Pool& memory, RunningJob& job)
    : memory_(memory, job),
      interrupt_event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

void ThreadContext::interrupt() {
  is_interrupted_ = true;
  ::eventfd_write(interrupt_event_.get(), 1);
}

Result<std::unique_ptr<port::Socket>> ThreadContext::connect(const port::Endpoint& to,
                                                             Duration timeout) {
  return connect_blocking(to, timeout, interrupt_event_.get());
}

Result<> ThreadContext::wait(Duration time) {
  static_cast<void>(wait_for({}, time, interrupt_event_.get()));
  return check_cancelled();
}

Result<> ThreadContext::check_cancelled() const {
  if (is_interrupted_) return fail(Code::kUnavailable, "cancelled");
  return {};
}

Mono ThreadContext::now() const {
  return {static_cast<int64_t>(uv_hrtime())};
}

}  // namespace coracle::port_linux
