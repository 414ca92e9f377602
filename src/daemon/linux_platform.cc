// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/linux_platform.h"

#include <csignal>

#include "base/log.h"
#include "daemon/node_side.h"
#include "http/server.h"
#include "port/linux/free_space.h"

namespace coracle::daemon {

LinuxPlatform::LinuxPlatform(port_linux::Machine& machine, const Config& config, bool is_restart)
    : Platform(machine),
      machine_(machine),
      config_(config),
      watchdog_(machine.clock()),
      runtime_query_(machine) {
  if (is_restart) watchdog_.set_ready();
}

void LinuxPlatform::run() {
  machine_.run();
  running_.reset();
}

Result<> LinuxPlatform::listen_on_host(http::Server& server, const port::Endpoint& at) {
  if (isolation_ == nullptr) return {};
  const port_linux::NetworkVisit on_host = TRY(isolation_->visit_host());
  return server.listen(network(), at);
}

void LinuxPlatform::query_runtime(Callback<> done) {
  if (config_.role == "server" && config_.disable_agent) return done.complete();
  runtime_query_.start(config_.crun, config_.data_dir,
                       [this, known = std::move(done)](std::string version) mutable {
                         runtime_version_ = std::move(version);
                         known.complete();
                       });
}

std::unique_ptr<LocalNode> LinuxPlatform::make_node(const Config& config) {
  return std::make_unique<NodeSide>(machine_, config, runtime_version_);
}

void LinuxPlatform::on_phase(Phase phase) {
  LOG(kDebug, "daemon: phase changed", kv("phase", phase_name(phase)));
}

Result<> LinuxPlatform::watch(PlatformEvents& events) {
  events_ = &events;
  machine_.watch_signals(*this);
  return machine_.watch_links(*this);
}

void LinuxPlatform::discard_free_space(const std::string& directory, Callback<Result<>> done) {
  const auto discard = [directory] { return port_linux::discard_free_space(directory); };
  queue(port::QueueName::kBackups)
      .submit(port::make_job(port::IfCancelled::kRun, discard, std::move(done)));
}

void LinuxPlatform::announce_ready() {
  port_linux::notify_supervisor("READY=1");
  watchdog_.set_ready();
  machine_.trim_memory_when_quiet();
  running_.emplace(config_.data_dir, config_.run_dir);
  machine_.measure_turns();
}

void LinuxPlatform::on_signal(int signal) {
  if (signal == SIGHUP) return;  // The configuration is read only at the start.
  LOG(kInfo, "daemon: stopping; Pods keep running", kv("signal", signal));
  port_linux::notify_supervisor("STOPPING=1");
  events_->on_stop_requested();
}

}  // namespace coracle::daemon
