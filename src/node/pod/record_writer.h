// SPDX-License-Identifier: GPL-2.0-or-later
// Saves a Pod's record, in a job. A change that is only one more round of a crash loop is deferred:
// it goes to the run directory, where the next daemon finds it, and reaches the data disk with the
// next other change, or after six hours. So do the logs of that round.
#pragma once

#include <memory>
#include <string>

#include "api/object.h"
#include "node/api/record.h"
#include "node/host/node_context.h"
#include "node/pod/pod_jobs.h"
#include "node/pod/pod_tree_cache.h"
#include "node/pod/record_text_cache.h"

namespace coracle::node {

class RecordWriter {
 public:
  RecordWriter(NodeContext& around, PodTreeCache& trees, PodJobs& jobs, const PodRecord& record)
      : around_(around),
        trees_(trees),
        jobs_(jobs),
        record_(record),
        saved_phase_(record.phase) {}

  void save(const api::ObjectRef& pod);  // `pod` may be null
  void flush();                          // what was deferred

 private:
  struct Loops {
    std::string key;  // the record without what may be deferred; empty: nothing may
    bool is_any_alive = false;
  };
  Loops find_loops(const api::ObjectRef& pod) const;
  bool is_looping(json::Node pod, size_t container) const;
  void submit();

  NodeContext& around_;
  PodTreeCache& trees_;
  PodJobs& jobs_;
  const PodRecord& record_;
  std::shared_ptr<const std::string> saved_;  // the last text, wherever it went; may be null
  Phase saved_phase_;
  bool is_deferred_ = false;
  uint32_t disk_checksum_ = 0;  // of the text on the data disk
  std::string disk_key_;
  Mono flush_at_;
  RecordTextCache texts_;  // only of a Pod with many containers
};

}  // namespace coracle::node
