// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the probes of a Pod's containers, and writes their verdicts into the record.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "node/pod/pod_context.h"
#include "node/pod/pod_sandbox.h"
#include "node/probe/probe.h"

namespace coracle::node {

class PodProbes final : ProbeListener {
 public:
  PodProbes(PodContext& context, PodSandbox& sandbox) : context_(context), sandbox_(sandbox) {}

  void start(size_t index, json::Node pod);
  void stop(size_t index);
  void set_paused(bool is_paused);  // also those that start meanwhile
  void stop_all() { probes_.clear(); }
  void take_readiness(json::Node status);
  void begin_step() { stopped_.clear(); }
  const std::vector<std::unique_ptr<Probe>>& all() const { return probes_; }

 private:
  void start_probe(size_t index, json::Node container, ProbeType type);
  void on_probe(size_t container, ProbeType type, bool healthy) override;
  void on_probe_failure(size_t container, ProbeType type, std::string_view why) override;
  void on_probe_warning(size_t container, ProbeType type, std::string_view why) override;

  PodContext& context_;
  PodRecord& record_ = context_.record;
  PodSandbox& sandbox_;
  std::vector<std::unique_ptr<Probe>> probes_;
  std::vector<std::unique_ptr<Probe>> stopped_;  // until the next step: one may be calling
  bool is_paused_ = false;
};

}  // namespace coracle::node
