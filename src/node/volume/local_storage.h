// SPDX-License-Identifier: GPL-2.0-or-later
// Removes the directories of local-path volumes of this node that were deleted, and then the
// finalizer that kept the PersistentVolume; the provisioner (a controller) does the rest. Only
// directories right beneath the node's own storage directory are ever removed. It also
// annotates each volume whose directory exists.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "api/client.h"
#include "api/event_recorder.h"
#include "base/log_problems.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

struct StoragePorts {
  port::Clock& clock;
  port::Disk& disk;
  port::JobQueue& job_queue;
};

class LocalStorage final : api::Caller, port::Alarm {
 public:
  LocalStorage(api::Client& client,
               const StoragePorts& ports,
               api::EventRecorder& events,
               std::string node_name,
               std::string data_directory);
  ~LocalStorage() { client_.forget(*this); }
  LocalStorage(const LocalStorage&) = delete;
  LocalStorage& operator=(const LocalStorage&) = delete;

  void look(const api::ObjectRef& volume);
  void look_at_all();
  // Records that the directories of a Pod that has run existed, so that no other Pod gets empty
  // ones in their place. The queue is the one that prepares Pods.
  void remember_used_claims(json::Node pod, port::JobQueue& job_queue);

 private:
  template <class Work, class Done>
  void use_directory(port::JobQueue& job_queue, std::string volume, Work work, Done done);
  void annotate(const std::string& name, uint64_t version, bool exists);
  bool is_mine(json::Node volume) const;
  bool is_on_this_node(json::Node volume) const;
  void mark_created(const api::Object& volume, json::Node root);
  void submit_patch(const api::Object& volume, json::Node patch);
  void removed(const std::string& name, const Result<>& outcome);
  void release(const std::string& name);
  void on_answer(uint64_t token, Result<api::ObjectRef> answer) override;
  void on_alarm(port::Timer& timer) override;

  api::Client& client_;
  StoragePorts ports_;
  api::EventRecorder& events_;
  const std::string node_name_;
  const std::string data_directory_;
  std::unique_ptr<port::Timer> timer_;
  std::set<std::string> under_way_;       // names of volumes
  std::map<std::string, bool> checking_;  // volumes in a job; true: it must be repeated
  RetryErrorLog error_log_;
  port::JobHandle jobs_;
};

}  // namespace coracle::node
