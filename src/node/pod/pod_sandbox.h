// SPDX-License-Identifier: GPL-2.0-or-later
// A Pod's sandbox in the runtime, and what the node allocates for it: an address, a link and a
// control group. A Pod has one sandbox at a time.
//
//   kNone -> kRecording -> kRecorded -> kCreating -> kCreated -> kReady -> kEnding -> kLost ->
//   kNone kNone -> kAdopting -> kReady
//
// From kCreating on, a sandbox can be ended or lost in any state.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/pod/pod_streams.h"
#include "network/api/addresses.h"
#include "network/api/links.h"
#include "node/pod/pod_context.h"
#include "node/pod/setup_jobs.h"
#include "node/probe/attempt.h"
#include "node/runtime/runtime.h"

namespace coracle::node {

class PodSandbox final : CommandRunner {
 public:
  // The listener passes the runtime's events on to on_ready() and on_lost().
  struct Shared {  // with the other sandboxes of the node
    Runtime& runtime;
    Addresses& addresses;
    PodLinkNames& link_names;
    port::JobQueue& link_removals;
  };

  PodSandbox(PodContext& context, const Shared& shared, SandboxListener& listener);

  Runtime& runtime() const { return shared_.runtime; }

  // --- The life cycle
  Result<> reserve(json::Node pod, PreparedVolumes volumes);  // takes an address
  void create_when_saved();
  bool is_recorded() const { return state_ == State::kRecorded; }
  Result<> create(json::Node pod);
  void cancel_creation();
  bool is_created() const { return state_ == State::kCreated; }
  Result<> connect_network(json::Node pod);  // A failure ends the sandbox.
  Result<> adopt();
  bool is_adopting() const { return is_adopting_; }
  void end_adopted();
  void expect_end(Duration grace);  // of a Pod that is being deleted
  void end();
  bool on_ready();  // true if that completes an adoption
  void on_lost();
  void begin_step();  // frees a lost sandbox

  bool exists() const { return sandbox_ != nullptr; }
  uint64_t generation() const { return generation_; }  // differs for each sandbox of the Pod

  // --- Address, link and control group
  bool has_foreign_address() const;  // one outside the node's Pod range
  void release_address();
  void release_cgroup_later() { has_stale_cgroup_ = true; }
  void release_all();
  bool is_removing_link() const { return link_removal_.is_pending(); }
  port::PodLink link() const;             // The record must have an address.
  std::string network_namespace() const;  // a path, or empty
  int64_t network_pid() const;            // of a process in its network namespace, or 0

  // --- Containers
  std::unique_ptr<PendingContainer> new_container() const;
  void start(PendingContainer& container);
  void signal(const std::string& id, int signal);
  void kill(const std::string& id);
  void forget(const std::string& id);
  void note_cgroup(const ContainerStatus& status);
  bool was_oom_killed(const ContainerStatus& status) const;  // before forget()

  // --- Streams
  Result<> check_running(std::string_view container) const;
  Result<std::unique_ptr<port::Command>> exec(const api::PodCommand& command,
                                              port::CommandEvents& events);
  Result<std::unique_ptr<port::Command>> attach(const api::PodCommand& command,
                                                port::CommandEvents& events);
  Result<std::unique_ptr<port::Stream>> connect(const port::Endpoint& to,
                                                port::StreamEvents& events);
  AttemptPlace attempt_place(size_t container);  // for a probe or a hook

 private:
  enum class State : uint8_t {
    kNone,
    kRecording,
    kRecorded,
    kCreating,
    kCreated,
    kAdopting,
    kReady,
    kEnding,
    kLost
  };

  bool has_namespaces() const { return state_ == State::kCreated || state_ == State::kReady; }
  template <class Next>
  void remove_link(Next next);
  Result<std::unique_ptr<port::Command>> run_in(size_t container,
                                                const std::vector<std::string>& words,
                                                Duration timeout,
                                                port::CommandEvents& events) override;

  PodContext& context_;
  const Shared& shared_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  SandboxListener& listener_;
  State state_ = State::kNone;
  bool is_adopting_ = false;  // also while the sandbox of a torn record ends
  bool has_stale_cgroup_ = false;
  uint64_t generation_ = 0;
  std::vector<port::SandboxMount> mounts_;  // until the sandbox is created
  std::unique_ptr<RuntimeSandbox> sandbox_;
  port::JobHandle link_removal_;
};

}  // namespace coracle::node
