// SPDX-License-Identifier: GPL-2.0-or-later
// The first backstop of D26. It measures what a server holds between requests, wherever that is.
// Near the limit, all servers refuse to create objects: each of them stores every object, and the
// controllers write through another one.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "cluster/record_update.h"
#include "cluster/report/node_condition.h"
#include "daemon/server/control_plane.h"

namespace coracle::daemon {

class HeapGuard final : cluster::RecordUpdate::Editor, port::Alarm {
 public:
  HeapGuard(ServerState& state, ControlPlane& control_plane);
  HeapGuard(const HeapGuard&) = delete;
  HeapGuard& operator=(const HeapGuard&) = delete;

  void on_pause_changed();  // The other servers learn of a ControllerPause from the same record.

 private:
  struct Shortage {
    std::string problem;
    Mono until;  // unless its server repeats it, as a dead one does not
  };

  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;
  Result<std::string> revise(json::Node record) override;
  void on_updated(Result<> outcome) override;
  uint64_t measure();
  void renew_if_stale(const api::ObjectRef& object);
  void check();
  void announce(std::string problem);
  void apply_shortages();

  ServerState& state_;
  ControlPlane& control_plane_;
  port::Clock& clock_;
  budget::Budget& budget_;
  const std::string own_record_;
  cluster::NodeCondition condition_;
  cluster::RecordUpdate update_;
  std::unique_ptr<port::Timer> timer_;
  std::string problem_;                     // of this server; empty: there is none
  std::map<std::string, Shortage> others_;  // by the name of their record
  Mono check_at_;
  Mono announce_at_;
  bool is_record_current_ = true;
  size_t changes_ = 0;  // since the last check
  Handle subscription_;
};

}  // namespace coracle::daemon
