// SPDX-License-Identifier: GPL-2.0-or-later
// The event loop of a running daemon must not block. Whatever can block announces that by
// before_blocking_call(), which does nothing in the shipped program. The test build replaces it
// with a check (tests/hooks/blocking_check.cc).
#pragma once

#include <cstdint>
#include <string_view>

namespace coracle {

// `path` is the file that the call uses. Without one, the call can always block.
void before_blocking_call(std::string_view call, std::string_view path = {});

// While it exists, the calling thread runs the event loop of a daemon that has started.
class RunningLoop {
 public:
  RunningLoop(std::string_view data_directory, std::string_view run_directory);
  ~RunningLoop();
  RunningLoop(const RunningLoop&) = delete;
  RunningLoop& operator=(const RunningLoop&) = delete;

  static const RunningLoop* current();  // null on other threads, and within a BlockingScope

  const std::string_view data_directory;
  const std::string_view run_directory;
};

enum class BlockingReason : uint8_t {
  kStartUp,    // of the node components, which may have waited for the Node's Pod range
  kShutdown,   // The daemon has stopped serving.
  kStoreRead,  // of the Raft log; SQLite's reads of the database announce nothing
};

// The loop may block while it exists.
class BlockingScope {
 public:
  explicit BlockingScope(BlockingReason reason);
  ~BlockingScope();
  BlockingScope(const BlockingScope&) = delete;
  BlockingScope& operator=(const BlockingScope&) = delete;

 private:
  const RunningLoop* loop_;
};

}  // namespace coracle
