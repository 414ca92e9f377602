// SPDX-License-Identifier: GPL-2.0-or-later
// What the jobs of an InterruptibleQueue may use to wait for the network or for time.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "base/result.h"
#include "base/time.h"
#include "port/net.h"
#include "port/random.h"

namespace coracle::port {

// A blocking TCP connection. A call fails with kTimeout when nothing moves for `timeout`, and with
// kUnavailable when the connection breaks or the queue is interrupted.
class Socket {
 public:
  virtual ~Socket() = default;
  virtual Result<size_t> receive(char* out, size_t bytes, Duration timeout) = 0;  // 0: closed
  virtual Result<> send(std::string_view bytes, Duration timeout) = 0;
};

class JobContext {
 public:
  // `to.host` is a DNS name or an address of either family.
  virtual Result<std::unique_ptr<Socket>> connect(const Endpoint& to, Duration timeout) = 0;
  virtual Result<> wait(Duration time) = 0;  // fails as soon as the queue is interrupted
  virtual Result<> check_cancelled() const = 0;
  virtual Mono now() const = 0;
  virtual Random& random() = 0;
  virtual void set_progress(uint64_t bytes) = 0;
  // Charges the running job with `bytes` in all, until it is done, and waits for room in the memory
  // budget. It fails with kTooLarge for more than the whole budget.
  virtual Result<> reserve_memory(size_t bytes) = 0;

 protected:
  ~JobContext() = default;
};

}  // namespace coracle::port
