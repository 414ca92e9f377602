// SPDX-License-Identifier: GPL-2.0-or-later
// Sets aside the directories of local-path volumes of this node that were deleted (kept_store.h),
// and then removes the finalizer that kept the PersistentVolume; the provisioner (a controller)
// does the rest. It touches only directories right beneath the node's own storage directory, and
// none that is in use. It also labels each directory, and annotates each volume whose directory
// exists.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "api/client.h"
#include "api/writer.h"
#include "node/host/node_context.h"
#include "port/jobs.h"
#include "storage/node/drivers/node_volumes.h"
#include "storage/node/local/kept_data.h"

namespace coracle::node {

class LocalStorage final : port::TurnEnd {
 public:
  LocalStorage(NodeContext& node, const NodeVolumes& volumes, KeptData& kept);
  LocalStorage(const LocalStorage&) = delete;
  LocalStorage& operator=(const LocalStorage&) = delete;

  void look(const api::ObjectRef& volume);
  void look_at_all();  // The first slice is read at once, and the others in later turns.
  // Records that the directories of a Pod that has run existed, so that no other Pod gets empty
  // ones in their place. The queue is the one that prepares Pods.
  void remember_used_claims(json::Node pod, port::JobQueue& job_queue);

 private:
  enum class Presence : uint8_t { kUnknown, kMissing, kPresent };

  void on_turn_end() override;
  template <class Work, class Done>
  void use_directory(port::JobQueue& job_queue, std::string volume, Work work, Done done);
  void annotate(const std::string& name, uint64_t version, Presence found);
  bool is_mine(json::Node volume) const;
  bool is_on_this_node(json::Node volume) const;
  void set_aside(const std::string& name, json::Node volume);
  void mark_created(const api::Object& volume, json::Node root);
  void submit_patch(const api::Object& volume, json::Node patch);
  void removed(const std::string& name, const Result<>& outcome);
  void release(const std::string& name);
  void on_answer(const std::string& name, const Result<api::ObjectRef>& answer);
  void repeat_failed_work();

  NodeContext& node_;
  const NodeVolumes& volumes_;
  KeptData& kept_;
  api::Client& client_;
  std::set<std::string> under_way_;       // names of volumes
  std::map<std::string, bool> checking_;  // volumes in a job; true: it must be repeated
  Backoff in_use_backoff_{seconds(1), minutes(5)};
  std::optional<Mono> next_removal_;  // after one has failed
  bool has_failed_write_ = false;
  size_t passes_ = 0;  // over all volumes: the one under way, and one after it
  std::string read_until_;
  port::JobHandle jobs_;
  api::Writer writer_{client_,
                      node_.ports.clock,
                      {{seconds(1), seconds(30)}, "node: cannot update a PersistentVolume"},
                      {this, &LocalStorage::repeat_failed_work}};
};

}  // namespace coracle::node
