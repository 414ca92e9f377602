// SPDX-License-Identifier: GPL-2.0-or-later
// A Pod that is stopped without the daemon, from what its directory holds: the record, and
// shutdown.json with the few fields of the Pod that say how it is stopped. A Pod that an older
// release started lacks that file, and gets its stop signal and the default grace period.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "json/tree.h"
#include "node/api/record.h"
#include "node/api/shutdown.h"
#include "node/probe/hook.h"
#include "node/runtime/runtime.h"
#include "port/disk.h"

namespace coracle::node {

Result<> save_shutdown_spec(port::Disk& disk,
                            const std::string& directory,
                            json::Node pod,
                            std::string_view pod_ip);

struct DetachedPodPorts {
  port::Clock& clock;
  port::Disk& disk;
  port::Network& network;
  port::Random& random;
  Runtime& runtime;
};

class DetachedPod final : public StoppablePod, SandboxListener, port::Alarm, CommandRunner {
 public:
  DetachedPod(const DetachedPodPorts& ports, std::string directory, std::string run_directory);
  DetachedPod(const DetachedPod&) = delete;
  DetachedPod& operator=(const DetachedPod&) = delete;

  bool is_critical() const override;
  void shut_down(Mono deadline) override;
  bool has_sandbox() const override { return sandbox_ != nullptr && !is_lost_; }
  bool is_reporting() const override { return false; }
  bool was_running() const { return is_connected_; }
  void kill();

 private:
  void load();
  void on_sandbox_ready() override;
  void on_container(const ContainerStatus& now) override;
  void on_sandbox_lost(const SandboxLoss& loss) override;
  void on_alarm(port::Timer& timer) override;
  void on_hook(size_t container, HookType type, bool ok, std::string_view why);
  Result<std::unique_ptr<port::Command>> run_in(size_t container,
                                                const std::vector<std::string>& words,
                                                Duration timeout,
                                                port::CommandEvents& events) override;
  void stop_container(size_t index);
  void signal_container(size_t index);
  void schedule() { timer_->arm(ports_.clock.now()); }

  const DetachedPodPorts ports_;
  const std::string directory_;
  const std::string run_directory_;
  json::Tree tree_;
  json::Node pod_;
  PodRecord record_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<RuntimeSandbox> sandbox_;
  std::vector<std::unique_ptr<Hook>> hooks_;
  bool is_connected_ = false;
  bool is_killed_ = false;
  bool is_ending_ = false;
  bool is_lost_ = false;
};

}  // namespace coracle::node
