// SPDX-License-Identifier: GPL-2.0-or-later
// The jobs that use one Pod's files. They run in the order in which they were submitted.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/disk/remove_later.h"
#include "port/jobs.h"

namespace coracle::node {

class PodJobs {
 public:
  PodJobs(port::JobQueues& queues, port::Disk& disk) : queues_(queues), disk_(disk) {}

  bool is_pending() const { return handle_.is_pending(); }
  // Gives the Pod a queue of its own, for volumes that can hang while the data disk works. No job
  // may be pending.
  void isolate() { own_ = queues_.create("pod-volumes", port::Priority::kNormal); }
  bool is_isolated() const { return own_ != nullptr; }
  // Later jobs go to the shared queue again, which outlives the agent.
  void end_isolation() { own_.reset(); }

  void submit(std::unique_ptr<port::Job> job) {
    port::JobQueue& queue = own_ != nullptr ? *own_ : queues_.queue(port::QueueName::kPodFiles);
    queue.submit(handle_, std::move(job));
  }
  template <class Work, class Done>
  void run(Work work, Done done) {
    submit(port::make_job(port::IfCancelled::kRun, std::move(work), std::move(done)));
  }
  // Calls `next` once the jobs before are done.
  template <class Next>
  void then(Next next) {
    run([] { return true; }, [next](bool) { next(); });
  }
  // Removes these trees after the jobs before, on a queue where that delays no Pod.
  void remove_trees(const std::vector<std::string>& paths) {
    then([this, paths] {
      for (const std::string& path : paths)
        remove_later(queues_.queue(port::QueueName::kVolumes), disk_, path);
    });
  }

 private:
  port::JobQueues& queues_;
  port::Disk& disk_;
  std::unique_ptr<port::JobQueue> own_;
  port::JobHandle handle_;
};

}  // namespace coracle::node
