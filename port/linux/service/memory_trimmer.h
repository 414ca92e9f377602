// SPDX-License-Identifier: GPL-2.0-or-later
// Returns memory to the kernel when the process is quiet, or much of its heap is free. free()
// returns only the top of the heap, so one late allocation would keep all of a burst resident. An
// idle process is not woken for this.
#pragma once

#include <memory>

#include "port/clock.h"
#include "port/linux/loop.h"

namespace coracle::port_linux {

class MemoryTrimmer final : SleepListener, port::Alarm {
 public:
  MemoryTrimmer(Loop& loop, port::Clock& clock);
  MemoryTrimmer(const MemoryTrimmer&) = delete;
  MemoryTrimmer& operator=(const MemoryTrimmer&) = delete;
  ~MemoryTrimmer();

 private:
  void before_sleep() override;
  void on_alarm(port::Timer&) override {}  // the loop is about to sleep again after it
  void begin_interval(Duration length);

  Loop& loop_;
  std::unique_ptr<port::Timer> timer_;  // armed only after a busy interval
  Mono idle_from_;
  Mono interval_start_;
  Mono interval_end_;
  Duration cpu_time_at_start_;
  bool is_first_interval_ = true;
};

}  // namespace coracle::port_linux
