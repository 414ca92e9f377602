// SPDX-License-Identifier: GPL-2.0-or-later
// Kills a command in a container together with the processes that it started: its descendants,
// the members of its session, whatever still writes to its standard output or error, and whatever
// has inherited its mark.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "port/clock.h"

namespace coracle::port_linux {

struct CommandProcesses {
  int64_t command = 0;
  int64_t runtime = 0;             // its parent, which is spared
  std::vector<std::string> pipes;  // as /proc shows them: "pipe:[123]"
  uint64_t mark = 0;               // of a ProcessMark; 0: none
};

// Processes that are spawned while this exists, and all their descendants, carry a unique number as
// their soft RLIMIT_LOCKS. Linux has not enforced that limit since 2.4.25. Unlike a session, a
// parent or an environment, it stays with a process that daemonizes.
class ProcessMark {
 public:
  ProcessMark();
  ~ProcessMark();
  ProcessMark(const ProcessMark&) = delete;
  ProcessMark& operator=(const ProcessMark&) = delete;

  uint64_t value() const { return value_; }  // 0: the host has set that limit

 private:
  uint64_t value_ = 0;
};

// An orphan stays a zombie if the container's first process reaps none, and zombies count towards
// the limit of processes. In a container that shows such zombies, children are therefore killed
// before their parents, which takes a few turns. Destroying it kills all that are left.
class ProcessTreeKill final : port::Alarm {
 public:
  ProcessTreeKill(port::Clock& clock, CommandProcesses processes);
  ~ProcessTreeKill();
  ProcessTreeKill(const ProcessTreeKill&) = delete;
  ProcessTreeKill& operator=(const ProcessTreeKill&) = delete;

  bool is_done() const { return !timer_->armed(); }

 private:
  void on_alarm(port::Timer& timer) override;
  bool kill_round(bool is_last);  // false: none was left

  port::Clock& clock_;
  const CommandProcesses processes_;
  const std::string pid_namespace_;
  std::unique_ptr<port::Timer> timer_;
  int rounds_ = 0;
};

}  // namespace coracle::port_linux
