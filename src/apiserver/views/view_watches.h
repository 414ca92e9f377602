// SPDX-License-Identifier: GPL-2.0-or-later
// The watches that every agent has on the objects of all nodes: Nodes, EndpointSlices, and the
// Pods and Namespaces for NetworkPolicies. Their cost is agents times changes, so they share one
// ViewTable for each kind and are served in turn, a few at a time. With many agents a round takes
// longer, and each agent gets fewer and larger updates.
//
// A kind whose table would be too large, or cannot be read, is left to ordinary watches.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "apiserver/views/view_table.h"
#include "budget/budget.h"
#include "store/store.h"

namespace coracle::apiserver {

class ViewWatcher;

class ViewWatches final : port::Alarm {
 public:
  ViewWatches(port::Clock& clock, store::Store& store, const budget::Budget& budget);

  bool serves(const api::Kind& kind);
  void on_change(const api::Change& change);
  void end_all();  // and drops the tables
  size_t count() const;

  // For ViewWatcher.
  void add(ViewWatcher& watcher);
  void remove(ViewWatcher& watcher);
  void enqueue(ViewWatcher& watcher);

 private:
  struct Resource {
    const api::Kind* kind;
    std::unique_ptr<ViewTable> table = {};
    std::optional<std::string> loading_after = {};                // a storage key
    std::multimap<std::string_view, ViewWatcher*> watchers = {};  // by node
    Mono last_used = {};
    Mono refused_until = {};
    Mono expiry = {};  // of the removals up to this version:
    uint64_t expiring_version = 0;
  };
  using Queue = std::map<uint64_t, ViewWatcher*>;  // by ticket

  Resource* resource_of(const api::Kind& kind);
  void on_alarm(port::Timer&) override;
  void schedule();
  Result<> load_slice(Resource& resource);
  Result<> check_size();
  void refuse(Resource& resource, const Error& why);
  static void drop(Resource& resource);
  void serve(Queue& queue);

  port::Clock& clock_;
  store::Store& store_;
  const budget::Budget& budget_;
  Resource resources_[4] = {
      {&api::kNode}, {&api::kEndpointSlice}, {&api::kNamespace}, {&api::kPod}};
  Queue lists_;  // Each keeps its place until it is complete.
  Queue updates_;
  uint64_t last_ticket_ = 0;
  uint64_t bytes_max_ = 0;  // as last computed
  std::unique_ptr<port::Timer> timer_;
  Mono not_before_;
};

}  // namespace coracle::apiserver
