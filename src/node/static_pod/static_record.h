// SPDX-License-Identifier: GPL-2.0-or-later
// <data>/pods/<uid>/static.json: the manifest that a static Pod was started from. With it the Pod
// keeps its UID when the daemon restarts, and starts although its file has become unreadable.
#pragma once

#include <map>
#include <string>

#include "base/time.h"
#include "node/api/static_manifests.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

struct StaticRecord {
  std::string uid;
  std::string created;  // RFC 3339
  std::string network;  // the node's Pod range and DNS address; empty if the Pod uses neither
  StaticManifest manifest;
};

class StaticRecords {
 public:
  StaticRecords(port::Disk& disk, port::JobQueues& queues, const std::string& data_directory)
      : disk_(disk),
        queues_(queues),
        directory_(data_directory + "/pods") {}

  // Without those that are damaged: their Pods start again under a new UID.
  std::map<PodName, StaticRecord> read_all() const;
  void write(const StaticRecord& record);  // in a job; a failure is logged
  void remove(const std::string& uid);

 private:
  port::JobQueue& job_queue() const { return queues_.queue(port::QueueName::kPodFiles); }

  port::Disk& disk_;
  port::JobQueues& queues_;
  const std::string directory_;
};

}  // namespace coracle::node
