// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/linux/clock.h"
#include "port/linux/net.h"
#include "port/linux/process.h"
#include "port/linux/sandbox/process_tree.h"
#include "port/linux/sandbox/start_queue.h"
#include "port/sandbox.h"

namespace coracle::port_linux {

Result<std::string> find_program(std::string_view name);  // in PATH, then in the usual places
Result<std::string> find_shim();                          // beside our own executable, then so

struct SandboxPrograms {
  std::string shim;     // empty: coracle-shim beside our own executable
  std::string runtime;  // empty: crun from PATH
};

class ShimSandboxes : public port::Sandboxes {
 public:
  ShimSandboxes(Loop& loop,
                LoopNetwork& network,
                LoopProcesses& processes,
                SandboxPrograms programs)
      : loop_(loop),
        network_(network),
        processes_(processes),
        programs_(std::move(programs)) {}
  Result<std::unique_ptr<port::Sandbox>> create(const port::SandboxOptions& options,
                                                port::SandboxEvents& events) override;
  Result<std::unique_ptr<port::Sandbox>> adopt(const std::string& directory,
                                               port::SandboxEvents& events) override;

  Loop& loop() { return loop_; }
  LoopNetwork& network() { return network_; }
  LoopProcesses& processes() { return processes_; }
  StartQueue& starts() { return starts_; }
  // Before each use of programs(): containers run on while the runtime is being replaced.
  Result<> find_programs();
  const SandboxPrograms& programs() const { return programs_; }
  void kill_process_tree(CommandProcesses processes);

 private:
  Loop& loop_;
  LoopNetwork& network_;
  LoopProcesses& processes_;
  SandboxPrograms programs_;
  LoopClock clock_{loop_};
  StartQueue starts_{clock_};
  std::vector<std::unique_ptr<ProcessTreeKill>> kills_;
};

}  // namespace coracle::port_linux
