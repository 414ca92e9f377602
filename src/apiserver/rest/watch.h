// SPDX-License-Identifier: GPL-2.0-or-later
// WATCH: every watcher that keeps up is fed as changes are applied, and watchers of one format
// share the encoded event. One that does not keep up reads the store's ring from where it stopped
// once its buffer has drained; if the ring has moved past it, it is closed and its client resumes
// by resourceVersion.
//
// A watch never has a gap: all end with 410 when a snapshot replaces the state. They also end when
// this server has been unable to follow the cluster for some seconds.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "api/client.h"
#include "apiserver/exchange.h"
#include "apiserver/extension/shown_changes.h"
#include "apiserver/format.h"
#include "apiserver/rest/connected_agents.h"
#include "apiserver/rest/selection.h"
#include "apiserver/views/view_watches.h"

namespace coracle::apiserver {

class SharedChange;
class Watcher;

// Watches are indexed by their resource, and by the name or else the node that they select.
std::string watch_topic(const api::Kind& kind, std::string_view name, std::string_view node);

class Watches final : port::Alarm {
 public:
  Watches(port::Clock& clock, port::Random& random, store::Store& store, budget::Budget& budget);
  Watches(const Watches&) = delete;
  Watches& operator=(const Watches&) = delete;

  Result<Next> open(Parts& parts, Exchange& exchange);
  size_t count() const { return watchers_.size() + views_.count(); }
  // Its watches were ended, and a new one needs a quorum read.
  bool suspended() const { return suspended_; }

 private:
  friend class Watcher;
  using Watchers = std::multimap<std::string, Watcher*>;  // by topic
  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;
  void on_shown(const api::Kind& as, const Error* why);
  void on_standing();
  void expire_all();
  void offer(const std::string& topic, SharedChange& shared);

  port::Clock& clock_;
  port::Random& random_;
  store::Store& store_;
  std::unique_ptr<port::Timer> suspend_timer_;
  bool suspended_ = false;
  uint64_t snapshots_seen_ = 0;
  Watchers watchers_;
  ViewWatches views_;
  ConnectedAgents agents_;
  ShownChanges shown_{{this, &Watches::on_shown}};
  uint64_t delivered_ = 0;  // every change up to this version was handed to the live watchers
  Handle subscription_;
};

}  // namespace coracle::apiserver
