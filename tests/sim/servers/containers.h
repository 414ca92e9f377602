// SPDX-License-Identifier: GPL-2.0-or-later
// The container runtime of one node, in place of the shim and crun. Containers outlive the daemon
// and end with the power. It also judges every start: never a Pod that this node has seen deleted,
// and never beside another Pod of the same name.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "api/client.h"
#include "port/clock.h"
#include "port/sandbox.h"
#include "tests/sim/findings.h"
#include "tests/sim/servers/ledger.h"

namespace coracle::sim {

class Containers final : public port::Sandboxes, port::Alarm {
 public:
  Containers(port::Clock& clock, const Ledger& ledger, Findings& findings, std::string node);

  Result<std::unique_ptr<port::Sandbox>> create(const port::SandboxOptions& options,
                                                port::SandboxEvents& events) override;
  Result<std::unique_ptr<port::Sandbox>> adopt(const std::string& directory,
                                               port::SandboxEvents& events) override;
  void on_change(const api::Change& change);  // what the node agent sees

  void daemon_started();
  // The node had the time to sync whatever it saw before `synced_until`.
  void lose_power(Mono synced_until);
  std::set<std::string> running() const;  // UIDs
  uint64_t starts() const { return starts_; }

 private:
  class Handle;
  struct Shim {
    std::map<std::string, port::ContainerRecord> containers;
    port::SandboxEvents* events = nullptr;
    bool announce = false;
    bool ending = false;
    std::set<std::string> changed;  // containers to report
  };
  void on_alarm(port::Timer& timer) override;
  void report_soon() { timer_->arm(clock_.now() + milliseconds(5)); }
  void judge_start(const std::string& uid);

  port::Clock& clock_;
  const Ledger& ledger_;
  Findings& findings_;
  const std::string node_;
  std::unique_ptr<port::Timer> timer_;
  std::map<std::string, Shim> shims_;         // by the Pod's UID
  std::map<std::string, Mono> seen_deleted_;  // UID -> since when the daemon could act on it
  std::set<std::string> durably_deleted_;
  uint64_t starts_ = 0;
};

}  // namespace coracle::sim
