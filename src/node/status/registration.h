// SPDX-License-Identifier: GPL-2.0-or-later
// The agent's own Node and Lease. Its heartbeat is a patch of the Lease that changes nothing, so
// that nothing is written. Every 10 s it looks whether the Node's status changed. Times are written
// when that happens, and on each half hour of the wall clock: by all nodes at once, so that they
// share one write to every disk. Nothing else wakes an idle agent.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "api/client.h"
#include "api/writer.h"
#include "base/subscribers.h"
#include "image/node/store/images.h"
#include "json/tree.h"
#include "node/api/node_problem.h"
#include "node/api/pressure.h"
#include "node/host/machine.h"
#include "node/host/node_events.h"
#include "node/host/options.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/links.h"

namespace coracle::node {

class Registration final : port::Alarm, port::TurnEnd {
 public:
  Registration(api::Client& client,
               port::Clock& clock,
               port::Disk& disk,
               port::Links& links,
               const AgentOptions& options);
  Registration(const Registration&) = delete;
  Registration& operator=(const Registration&) = delete;

  struct Sources {
    const Machine& machine;
    const Runtime& runtime;
    const Images& images;
    const Pressure& pressure;
    NodeEvents& events;

    const std::string& node_ip;  // may change
    const NodeProblem& problem;  // likewise
  };
  void start(const Sources& sources);
  // Other periodic work of the node uses the tick of the Lease, which saves wake-ups.
  Handle subscribe_to_ticks(Callback<> on_tick) { return ticks_.add(std::move(on_tick)); }
  void use_fast_heartbeat(bool is_fast);  // for Pods that fail over quickly
  bool announce_daemon_stop();            // false: no such Pod runs
  void schedule();  // look again at the end of the turn: images changed, the Node was touched

 private:
  void on_node_answer(Result<api::ObjectRef> answer);
  void on_lease_answer(const Result<api::ObjectRef>& answer);
  void on_alarm(port::Timer& timer) override;
  void on_turn_end() override;
  void sync_node();
  void create_node();
  bool patch_metadata(json::Node node);
  void patch_status(const api::Object& stored, json::Node node);
  void refresh_times(json::Node status);
  void renew_lease();
  void write_node(api::CallVerb verb, std::string body);
  void ensure_network();

  api::Client& client_;
  port::Clock& clock_;
  port::Disk& disk_;
  port::Links& links_;
  const AgentOptions& options_;
  std::optional<Sources> sources_;  // from start() on
  std::string network_problem_ = "the bridge is not set up yet";
  std::unique_ptr<port::Timer> timer_;
  bool wants_fast_heartbeat_ = false;
  bool has_fast_heartbeat_ = false;  // The first has been answered.
  bool is_daemon_stopping_ = false;
  bool is_range_taken_ = false;  // The controller assigns another, and the daemon starts again.
  Mono tick_due_;
  Mono lease_due_;
  int64_t reported_in_ = -1;  // half hour of the last status, and of the last renewal
  int64_t renewed_in_ = -1;
  std::string sent_status_;  // guards against a server that stores something else than was sent
  uint64_t sent_version_ = 0;
  Subscribers<> ticks_;
  Handle lease_call_;
  api::Writer node_writer_{
      client_, clock_, {{milliseconds(100), seconds(7)}}, {this, &Registration::schedule}};
};

}  // namespace coracle::node
