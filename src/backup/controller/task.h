// SPDX-License-Identifier: GPL-2.0-or-later
// What the event loop and the job of a round pass to each other.
#pragma once

#include "backup/api/backup.h"

namespace coracle::backup {

// Whether the cause may pass by itself: a link or a node that is down, or a new leader.
inline bool is_transient(const Error& error) {
  return error.code == Code::kUnavailable || error.code == Code::kTimeout;
}

struct TaskClaim {
  std::string series;
  std::string uid;
  std::string volume;
  std::string directory = {};  // if an administrator has named it
};

struct Task {
  enum class Kind : uint8_t { kState, kClaims, kDelete };

  Kind kind = Kind::kState;
  std::vector<TaskClaim> claims = {};  // They share one instant.
  std::string node = {};
  bool is_own_node = false;
  std::optional<Duration> freeze_limit = {};  // the shortest that a claim names
  std::string backup_id = {};                 // to delete
  bool is_forced = false;                     // even if it is the only one of its series
};

struct TaskResult {
  std::string series;
  Result<Backup> backup;
  std::string url = {};
  uint64_t uploaded_bytes = 0;
  Duration frozen_for = {};
  bool was_costly = false;  // Pods were paused or many bytes sent, so a retry should wait.
};

// The job's view of the loop. Calls block, and fail once the round is cancelled.
class RoundHost {
 public:
  // With `is_urgent`, only one that must not wait for the claims that are under way.
  virtual Result<std::optional<Task>> next_task(bool is_urgent) = 0;
  virtual Result<> report(const TaskResult& result) = 0;
  virtual Result<> report_progress(uint64_t uploaded_bytes) = 0;

  // The state as a backup file. The first call of a task opens it, and an empty piece is its end.
  virtual Result<std::string> read_state() = 0;
  virtual Result<std::string> read_revocations() = 0;

  // A request of api/protocol.h to the task's node. The reply is nothing while it has not come.
  virtual Result<> send_to_node(const Task& task, std::string request) = 0;
  virtual Result<std::optional<std::string>> take_node_reply() = 0;

 protected:
  ~RoundHost() = default;
};

}  // namespace coracle::backup
