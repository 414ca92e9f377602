// SPDX-License-Identifier: GPL-2.0-or-later
// What the node of one of several servers needs to run its Pods while the server has no store, in
// <data>/node-cache: an agent's offline cache (client/memory.h), encrypted with the Secrets key.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "client/save_timer.h"
#include "client/unsaved_pods.h"
#include "port/jobs.h"
#include "store/disk/vault.h"
#include "store/store.h"

namespace coracle::cluster {

Result<std::vector<api::ObjectRef>> read_node_cache(port::Disk& disk,
                                                    port::Random& random,
                                                    const std::string& data_dir);

class NodeCache final : port::Alarm {
 public:
  struct Context {
    store::Store& store;
    const store::Vault& vault;
    port::Clock& clock;
    port::Disk& disk;
    port::JobQueue& job_queue;
  };

  NodeCache(const Context& context, const std::string& data_dir, std::string node_name);
  NodeCache(const NodeCache&) = delete;
  NodeCache& operator=(const NodeCache&) = delete;

 private:
  void on_change(const api::Change& change);
  void on_standing();
  void on_alarm(port::Timer& timer) override;
  std::string contents();

  Context context_;
  const std::string path_;
  const std::string node_name_;
  std::set<api::Key> pods_;   // of this node
  std::set<api::Key> needs_;  // of those, as last saved
  client::UnsavedPods short_pods_;
  bool is_active_ = false;  // A lone server cannot get a store from anybody.
  bool is_outdated_ = false;
  uint32_t saved_sum_ = 0;
  client::SaveTimer timer_;
  port::JobHandle saving_;
  Handle subscription_;
};

}  // namespace coracle::cluster
