// SPDX-License-Identifier: GPL-2.0-or-later
// The Pods of this node that an agent knows only by name. Any number of Pods can name a node, and
// it rejects most of them, so it takes only a window of those that it has yet to decide on.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "api/client.h"
#include "base/packed_set.h"

namespace coracle::client {

class DeferredPods {
 public:
  // For a Pod that the agent does not hold; it holds `held` others. True: it is deferred.
  bool defer(const api::Object& pod, size_t held);
  void on_taken(const api::Object& pod);  // also for each change of one that it holds
  void on_gone(const api::Object& pod);
  void forget_deferred() { names_ = {}; }

  bool contains(std::string_view ns, std::string_view name) const;
  bool has_room(size_t held, size_t fetching) const;
  // Namespaces take turns. The Pod stays deferred until it is taken or gone.
  std::optional<api::Key> next();
  void drop(const api::Key& pod);
  size_t size() const { return names_.size(); }
  size_t bytes() const { return names_.bytes(); }

 private:
  void forget_undecided(const std::string& name);

  PackedSet names_;                          // "NAMESPACE/NAME"
  std::map<std::string, size_t> undecided_;  // with their bytes
  size_t undecided_bytes_ = 0;
  std::string next_namespace_;
  std::string after_;
};

}  // namespace coracle::client
