// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <array>
#include <vector>

#include "port/linux/loop.h"
#include "port/process.h"

namespace coracle::port_linux {

struct Child;
struct PipedProcess;

// When it is destroyed its children go on, and the next one in this process reaps them.
class LoopProcesses : public port::Processes {
 public:
  explicit LoopProcesses(Loop& loop);
  ~LoopProcesses() override;
  Result<std::unique_ptr<port::Process>> spawn(const port::SpawnOptions& options,
                                               port::ProcessEvents& events) override;
  // `held_fd` becomes descriptor 3 of the child; -1: none.
  Result<std::unique_ptr<port::Process>> spawn_holding(const port::SpawnOptions& options,
                                                       int held_fd,
                                                       port::ProcessEvents& events);
  // Descriptors 0 to 3 of the child; -1: /dev/null, and no descriptor 3.
  Result<std::unique_ptr<port::Process>> spawn_with(const port::SpawnOptions& options,
                                                    const std::array<int, 4>& fds,
                                                    port::ProcessEvents& events);
  Result<PipedProcess> spawn_piped(const port::SpawnOptions& options, port::ProcessEvents& events);
  Result<> signal(int64_t pid, int signal) override;
  Result<uint64_t> start_time(int64_t pid) override;

 private:
  void reap_inherited();

  Loop& loop_;
  std::vector<int> inherited_;          // children of an earlier LoopProcesses
  UvHandle<uv_signal_t> child_signal_;  // while there are any
  List<Child> children_;                // not yet reaped
};

}  // namespace coracle::port_linux
