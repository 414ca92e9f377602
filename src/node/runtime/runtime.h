// SPDX-License-Identifier: GPL-2.0-or-later
// The container runtime as the agent sees it. CrunRuntime and CriRuntime implement it. No call on
// the event loop waits: results arrive at the SandboxListener, never from inside a call.
//
// A Pod's addresses, link and parent control group are the same with both, and belong to
// PodSandbox.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "json/tree.h"
#include "node/runtime/run_directory.h"
#include "port/links.h"
#include "port/sandbox.h"

namespace coracle::node {

struct ContainerConfig;
struct PodRecord;

// It is borrowed for the call.
struct SandboxConfig {
  json::Node pod;
  const PodRecord& record;
  PodDirectories directories;  // after prepare_sandbox_directory()
  std::string hostname;
  std::vector<port::PodAddress> addresses;  // none with hostNetwork
  std::string cgroup_path;
  std::vector<port::SandboxMount> mounts;  // what the containers share, in order
};

struct ContainerStatus : port::ContainerRecord {
  // These three are empty if the agent has chosen the name or path itself.
  std::string runtime_id = {};      // "containerd://<id>"
  std::string cgroup_name = {};     // below the Pod's group
  std::string writable_layer = {};  // while the container runs
  bool was_oom_killed = false;      // If this is false, a remaining control group may know better.
};

struct SandboxLoss {
  std::string_view cause;
  bool is_volume_failure = false;
};

class SandboxListener {
 public:
  // The namespaces exist. After an adoption, the status of each known container follows.
  virtual void on_sandbox_ready() = 0;
  virtual void on_container(const ContainerStatus& status) = 0;
  virtual void on_sandbox_lost(const SandboxLoss& loss) = 0;  // the last call, also after end()

 protected:
  ~SandboxListener() = default;
};

// The members are those of ContainerState.
struct PreparedContainer {
  std::string user = {};
  bool recursive_read_only = false;
  std::string layer = {};
};

// A container that has not been started. A job prepares it, so it refers neither to its sandbox nor
// to its runtime.
class PendingContainer {
 public:
  virtual ~PendingContainer() = default;
  virtual int64_t volume_pid() const = 0;  // of a process that sees the mounts of the sandbox
  // It blocks. The error is the message of CreateContainerConfigError.
  virtual Result<PreparedContainer> prepare(const ContainerConfig& config) = 0;
};

struct ExecRequest {
  std::string id;         // ContainerState::id()
  std::string directory;  // ContainerState::directory()
  std::vector<std::string> words;
  bool input = false;
  bool terminal = false;
  // For a probe or a hook: the caller destroys the command after this time, and its processes must
  // not outlive that. Its output may arrive only at its end.
  std::optional<Duration> timeout = {};
};

// One Pod in the runtime. Destroying this object leaves its containers running.
class RuntimeSandbox {
 public:
  virtual ~RuntimeSandbox() = default;

  // These three need a sandbox that is ready.
  virtual std::string network_namespace() const = 0;  // a path
  virtual int64_t pid() const = 0;  // of the process that holds the namespaces; 0 if there is none
  virtual std::unique_ptr<PendingContainer> new_container() const = 0;

  // The container comes from new_container() of this sandbox, and has been prepared.
  virtual void start(PendingContainer& container) = 0;
  virtual void signal(const std::string& id, int signal) = 0;
  virtual void kill(const std::string& id) = 0;
  virtual void forget(const std::string& id) = 0;  // The runtime keeps an exit code until then.
  virtual void expect_end(Duration /*grace*/) {}   // as port::Sandbox has it
  virtual void end() = 0;                          // kills all containers

  virtual Result<std::unique_ptr<port::Command>> exec(const ExecRequest& request,
                                                      port::CommandEvents& events) = 0;
  virtual Result<std::unique_ptr<port::Command>> attach(const std::string& id,
                                                        bool input,
                                                        port::CommandEvents& events) = 0;
  virtual std::unique_ptr<port::Stream> connect(const port::Endpoint& to,
                                                port::StreamEvents& events) = 0;
};

// It outlives its sandboxes.
class Runtime {
 public:
  virtual std::string version() const = 0;  // "crun://1.8.1"; empty before the runtime has answered
  virtual std::string problem() const = 0;  // why the node is not Ready, or empty
  virtual bool is_connected() const = 0;
  virtual std::optional<int> live_containers_max() const = 0;  // in one Pod

  virtual Result<> check_supported(json::Node pod) const = 0;
  virtual Result<std::unique_ptr<RuntimeSandbox>> create(const SandboxConfig& config,
                                                         SandboxListener& listener) = 0;
  // Takes over the sandbox that an earlier daemon has created.
  virtual Result<std::unique_ptr<RuntimeSandbox>> adopt(const std::string& uid,
                                                        const PodDirectories& directories,
                                                        SandboxListener& listener) = 0;

 protected:
  ~Runtime() = default;
};

}  // namespace coracle::node
