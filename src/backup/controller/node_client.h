// SPDX-License-Identifier: GPL-2.0-or-later
// The server's side of api/protocol.h: steps as blocking calls. A request is repeated while its
// step runs, and after a failure of the link.
#pragma once

#include "backup/api/protocol.h"
#include "backup/controller/task.h"
#include "port/job_context.h"

namespace coracle::backup {

// What else the job does while it waits for a node.
class Interlude {
 public:
  virtual Result<> run_urgent_tasks() = 0;

 protected:
  ~Interlude() = default;
};

class NodeClient {
 public:
  NodeClient(const Task& task, RoundHost& host, port::JobContext& job, Interlude& interlude)
      : task_(task),
        host_(host),
        job_(job),
        interlude_(interlude) {}

  // The node works on a step between these two.
  Result<> begin(Step step, std::string_view arguments);
  Result<std::string> finish();
  Result<std::string> call(Step step, std::string_view arguments);

  void commit(
      std::string_view arguments);  // also after a failure, so that the node frees the session

 private:
  const Task& task_;
  RoundHost& host_;
  port::JobContext& job_;
  Interlude& interlude_;
  const uint64_t session_ = job_.random().next();
  uint64_t sequence_ = 0;
  std::string request_;  // that has no result yet
  bool has_failed_ = false;
};

}  // namespace coracle::backup
