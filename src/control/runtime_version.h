// SPDX-License-Identifier: GPL-2.0-or-later
// What `crun --version` says ("1.8.1"), remembered in <directory>/runtime-version together with the
// program's size and time, so that a usual start spawns nothing. "unknown" if it cannot be found
// out.
#pragma once

#include <memory>
#include <string>

#include "base/callback.h"
#include "port/linux/machine.h"

namespace coracle::control {

class RuntimeVersionQuery final : port::ProcessEvents, port::Alarm {
 public:
  explicit RuntimeVersionQuery(port_linux::Machine& machine)
      : machine_(machine),
        timer_(machine.clock().timer(*this)) {}

  // `done` may be called before this returns.
  void start(std::string crun, const std::string& directory, Callback<std::string> done);

 private:
  void on_output(std::string_view bytes) override;
  void on_exit(int, int) override { timer_->arm(machine_.clock().now()); }
  void on_alarm(port::Timer& timer) override;

  port_linux::Machine& machine_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::Process> process_;
  std::string path_;
  std::string stamp_;  // of the program
  std::string output_;
  Callback<std::string> done_;
};

// For commands: runs the event loop until the version is known.
std::string runtime_version(port_linux::Machine& machine,
                            const std::string& crun,
                            const std::string& directory);

}  // namespace coracle::control
