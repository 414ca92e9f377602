// SPDX-License-Identifier: GPL-2.0-or-later
// What the Pods of some claims go through around the instant: their pre hooks, a pause of their
// probes while they are frozen, and their post hooks. A file in the run directory names the Pods
// meanwhile, so that the next daemon can thaw them and run their post hooks.
#pragma once

#include "backup/api/hooks.h"
#include "base/callback.h"
#include "node/host/node_context.h"
#include "node/pod/pod_table.h"
#include "node/probe/attempt.h"
#include "port/freezer.h"

namespace coracle::backup {

struct ClaimUser {
  std::string uid;
  bool may_write = false;

  friend bool operator==(const ClaimUser&, const ClaimUser&) = default;
};

// The Pods of this node that may have one of these volumes mounted.
std::vector<ClaimUser> find_users(const api::State& state,
                                  const node::PodTable& pods,
                                  std::span<const std::string> volumes);

class PodPause final : port::Alarm {
 public:
  // `on_hooks_done` is never called from inside a call.
  PodPause(const node::NodeContext& node,
           const node::PodTable& pods,
           std::vector<ClaimUser> users,
           Callback<const Result<>&> on_hooks_done);
  ~PodPause() { set_probes_paused(false); }
  PodPause(const PodPause&) = delete;
  PodPause& operator=(const PodPause&) = delete;

  // The Pods that an earlier daemon has left between their hooks. It thaws them.
  static std::vector<ClaimUser> take_interrupted(const node::NodeContext& node,
                                                 port::Freezer& freezer);

  const std::vector<ClaimUser>& users() const { return users_; }
  Result<std::vector<std::string>> freezer_groups() const;  // sorted; of the Pods that may write

  // The pre hooks end at the first failure. The post hooks run in every Pod that those have
  // reached.
  void run_hooks(HookPhase phase);
  void set_probes_paused(bool is_paused);

 private:
  void on_alarm(port::Timer& timer) override;
  void on_attempt(bool ok, std::string_view why);
  bool start_hook(node::PodActor& actor);
  void note_failure(std::string_view cause);

  const node::NodeContext& node_;
  const node::PodTable& pods_;
  const std::vector<ClaimUser> users_;
  Callback<const Result<>&> on_hooks_done_;
  const std::unique_ptr<port::Timer> timer_;
  HookPhase phase_ = HookPhase::kPre;
  size_t next_ = 0;
  size_t reached_ = users_.size();
  std::string subject_;  // of the hook that runs
  bool may_fail_ = false;
  std::unique_ptr<node::Attempt> attempt_;
  Result<> outcome_;
};

}  // namespace coracle::backup
