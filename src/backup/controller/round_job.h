// SPDX-License-Identifier: GPL-2.0-or-later
// Runs one round as a job, and connects it with the event loop: with the store, the claims' nodes,
// and whoever hands out its tasks. Destroying it cancels the round.
#pragma once

#include "backup/controller/node_link.h"
#include "backup/controller/round.h"
#include "backup/controller/state_source.h"

namespace coracle::backup {

// The nodes, as a server reaches them.
struct Nodes {
  streams::Agents& agents;
  NodeHandler* own;  // null if this server runs no Pods
};

class RoundJob {
 public:
  // All of it is called on the loop. Only on_round_done() may destroy the RoundJob.
  class Owner {
   public:
    virtual void on_backups_listed(std::span<const Backup> newest,
                                   const std::string& url,
                                   Wall store_time) = 0;
    virtual std::optional<Task> next_task(bool is_urgent) = 0;
    virtual void on_task_done(const TaskResult& result) = 0;
    virtual bool has_unfinished_backup() const = 0;
    virtual void on_round_done(Result<HousekeepingReport> report, HousekeepingMemory memory) = 0;

   protected:
    ~Owner() = default;
  };

  RoundJob(const ServerContext& context, const Nodes& nodes, Owner& owner);

  void start(Target target, HousekeepingMemory memory);
  uint64_t uploaded_bytes() const { return uploaded_bytes_; }
  Mono last_contact() const { return last_contact_; }

 private:
  class Worker;

  const ServerContext& context_;
  Owner& owner_;
  NodeLink link_;
  std::optional<StateSource> state_;
  uint64_t uploaded_bytes_ = 0;
  Mono last_contact_;
  const std::unique_ptr<port::InterruptibleQueue> queue_;
};

}  // namespace coracle::backup
