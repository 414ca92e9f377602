// SPDX-License-Identifier: GPL-2.0-or-later
// Owns the actors of this node's Pods, and frees each when nothing is left of its Pod.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "node/api/shutdown.h"
#include "port/clock.h"

namespace coracle::node {

class PodActor;
using PodActors = std::map<std::string, std::unique_ptr<PodActor>, std::less<>>;  // by UID

class PodTable final : public StoppablePods, port::TurnEnd {
 public:
  PodTable(const api::Client& client, port::Clock& clock, std::string node_name);
  ~PodTable();
  PodTable(const PodTable&) = delete;
  PodTable& operator=(const PodTable&) = delete;

  const PodActors& all() const { return pods_; }
  PodActor* find(std::string_view uid) const;
  bool is_ours(const api::Object& pod) const;  // It is bound to this node.
  void add(const std::string& uid, std::unique_ptr<PodActor> actor);
  void close();  // saves what was deferred, and frees all actors. Their Pods go on.

  void on_pod_over() { clock_.at_turn_end(*this); }  // A Pod came closer to its removal.
  void on_node_changed();
  void on_object_changed(const api::Object& object);  // one that Pods can refer to
  void wake_blocked_pods();

 private:
  std::vector<StoppablePod*> stoppable_pods() override;
  void on_turn_end() override;

  const api::Client& client_;
  port::Clock& clock_;
  const std::string node_name_;
  PodActors pods_;
};

}  // namespace coracle::node
