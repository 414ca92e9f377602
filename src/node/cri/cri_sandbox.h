// SPDX-License-Identifier: GPL-2.0-or-later
// One Pod in a CRI runtime. The Pod's requests only set what is wanted; advance() makes the next
// call for the sandbox and for each container. A call that fails is made again after the next
// relist, so a runtime that is away delays the Pod's requests and loses none.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/cri/cri_client.h"
#include "node/runtime/runtime.h"

namespace coracle::node {

class CriRuntime;

struct CriContainer {
  port::ContainerRecord record;
  std::string runtime_id;  // empty until it is created
  std::string config;      // the encoded ContainerConfig, until then
  std::string log_path;
  std::string start_error;
  bool has_terminal = false;
  bool was_oom_killed = false;

  bool needs_status = false;
  bool needs_start = false;
  bool wants_stop = false;
  bool wants_kill = false;
  bool wants_removal = false;
  bool is_paused = false;  // until the next relist
  CriCall call;
  CriCall stop_call;  // lasts until the container exits
  port::JobHandle log_rotation;

  bool is_over() const { return record.phase >= port::ContainerPhase::kExited; }
};

class CriSandbox final : public RuntimeSandbox, port::TurnEnd {
 public:
  enum class Origin : uint8_t { kCreated, kAdopted };
  CriSandbox(CriRuntime& runtime,
             std::string uid,
             PodDirectories directories,
             Origin origin,
             SandboxListener& listener);
  ~CriSandbox() override;

  int64_t pid() const override { return pid_; }
  std::string network_namespace() const override { return network_namespace_; }
  std::unique_ptr<PendingContainer> new_container() const override;
  void start(PendingContainer& pending) override;
  void signal(const std::string& id, int signal) override;  // always the image's stop signal
  void kill(const std::string& id) override;
  void forget(const std::string& id) override;
  Result<std::unique_ptr<port::Command>> exec(const ExecRequest& request,
                                              port::CommandEvents& events) override;
  Result<std::unique_ptr<port::Command>> attach(const std::string& id,
                                                bool input,
                                                port::CommandEvents& events) override;
  std::unique_ptr<port::Stream> connect(const port::Endpoint& to,
                                        port::StreamEvents& events) override;
  void end() override { lose("ended"); }

  const std::string& uid() const { return uid_; }
  // `running`: the IDs of the sandboxes and containers that ran a moment ago.
  void on_relist(const std::set<std::string, std::less<>>& running);

 private:
  // Once why_lost_ is set, any phase after the listing goes on to kStopped and kOver.
  enum class Phase : uint8_t {
    kListingStale,  // before a creation, to remove the Pod's other sandboxes
    kFinding,       // the sandbox to adopt, or one that a failed creation has left
    kCreating,
    kInspecting,  // for its network namespace
    kAnnouncing,  // It waits for the status of each container.
    kReady,
    kRechecking,  // A relist has not shown it.
    kStopped,     // The exit codes are read, and then it is removed.
    kOver,
  };

  bool is_announced() const { return phase_ >= Phase::kReady; }
  bool needs_status() const { return phase_ < Phase::kAnnouncing || phase_ == Phase::kRechecking; }
  void schedule();
  void on_turn_end() override;
  template <class Next>
  void call(std::string_view method, const grpc::Writer& request, Next next);
  bool succeeded(std::string_view method, const grpc::Status& status);
  void want(const std::string& id, bool CriContainer::*what);
  Result<const CriContainer*> running(const std::string& id) const;

  // --- The sandbox (cri_sandbox.cc)
  void advance();
  void list();
  void create();
  void inspect();
  Result<> take_status(grpc::Message reply);
  void list_containers();
  void announce();
  void advance_end();
  void lose(std::string why);

  // --- Its containers (cri_containers.cc)
  template <class Next>
  void call(CriContainer& container,
            std::string_view method,
            const grpc::Writer& request,
            Next next);
  void advance_containers();
  void advance(CriContainer& container);
  void create(CriContainer& container);
  void inspect(CriContainer& container);
  void take_status(CriContainer& container, grpc::Message reply);
  void stop(CriContainer& container);
  void report(CriContainer& container, port::ContainerPhase phase);
  ContainerStatus status_of(const CriContainer& container) const;
  void rotate_log(CriContainer& container);
  std::string sub_paths(const std::string& id) const;

  CriRuntime& runtime_;
  const std::string uid_;
  const PodDirectories directories_;
  SandboxListener& listener_;
  std::string id_;
  std::vector<std::string> stale_ids_;  // other sandboxes of this Pod
  int64_t pid_ = 0;                     // of the pause container, if there is one
  std::string network_namespace_;
  std::map<std::string, CriContainer> containers_;
  CriCall call_;
  std::string why_lost_;  // not empty: it is being removed
  std::string last_error_;
  Phase phase_;
  bool needs_container_list_;
  bool is_paused_ = false;  // until the next relist
};

// The member "pid" of a verbose status; 0 without it.
int64_t pid_of_status(grpc::Message reply);

}  // namespace coracle::node
