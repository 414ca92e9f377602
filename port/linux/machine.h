// SPDX-License-Identifier: GPL-2.0-or-later
// The real machine: owns the event loop and gives out every interface of port/*.h. This is the only
// header of port/linux that daemon/main.cc needs. Everything obtained from it must be destroyed
// before it.
#pragma once

#include <array>
#include <memory>
#include <string>

#include "base/result.h"
#include "port/clock.h"
#include "port/datagrams.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "port/links.h"
#include "port/net.h"
#include "port/packet_filter.h"
#include "port/process.h"
#include "port/random.h"
#include "port/sandbox.h"

namespace coracle::budget {
struct Budget;
}

namespace coracle::port {
class EncryptionFilter;
class FileWatcher;
class FrameNetwork;
class Forwarding;
class HostNetwork;
class PolicyFilter;
class Redirect;
class ReplicationFilter;
class Tunnel;
}  // namespace coracle::port

namespace coracle::port_linux {

class SignalEvents {
 public:
  virtual void on_signal(int signal) = 0;  // SIGTERM, SIGINT or SIGHUP

 protected:
  ~SignalEvents() = default;
};

class LinkEvents {
 public:
  // Links, addresses, routes or forwarding, or nftables by another program; a moment ago.
  virtual void on_links_changed() = 0;

 protected:
  ~LinkEvents() = default;
};

struct MachineOptions {
  std::string shim_path;     // of coracle-shim; empty: beside our own executable
  std::string runtime_path;  // of crun; empty: found in PATH when it is first needed
};

struct PipedProcess {
  std::unique_ptr<port::Process> process;
  std::array<std::unique_ptr<port::Stream>, 3> streams;  // its standard input, output and error
};

class Machine {
 public:
  explicit Machine(const MachineOptions& options = {});
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;
  ~Machine();

  port::Clock& clock();
  port::Random& random();
  port::Network& network();
  port::DatagramNetwork& datagrams();
  port::Disk& disk();
  port::FileWatcher& files();
  port::Processes& processes();
  port::Links& links();
  port::HostNetwork& host_network();
  port::PacketFilter& packet_filter();
  port::Forwarding& forwarding();
  port::PolicyFilter& policy_filter();
  port::Tunnel& tunnel();
  port::EncryptionFilter& encryption_filter();
  port::ReplicationFilter& replication_filter();
  port::FrameNetwork& frames();
  port::Redirect& redirect();
  port::Sandboxes& sandboxes();
  port::JobQueues& queues();
  budget::Budget& budget();
  void set_memory_budget(size_t bytes);  // before budget() is used

  Result<PipedProcess> spawn_piped(const port::SpawnOptions& options, port::ProcessEvents& events);

  void watch_signals(SignalEvents& events);  // once; without it signals have their usual effect
  Result<> watch_links(LinkEvents& events);  // once
  void trim_memory_when_quiet();             // from now on; call it at the end of a start
  void measure_turns();                      // from now on, for the metrics
  void run();                                // until stop()
  void stop();                               // ends run() after the current turn
  uint64_t turns() const;  // how often the loop came back from the kernel: wake-ups

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

// SIGTERM or SIGINT has come while any Machine watched signals, whether or not its loop saw it.
bool was_asked_to_stop();

// Holds a locked file with our process id; a second daemon on the same file is refused with
// kAlreadyExists. The lock ends with the process, whatever kills it.
class PidFile {
 public:
  static Result<std::unique_ptr<PidFile>> take(const std::string& path);
  ~PidFile();

 private:
  PidFile(int fd, std::string path) : fd_(fd), path_(std::move(path)) {}
  int fd_;
  std::string path_;
};

// Tells a supervisor that listens on $NOTIFY_SOCKET, as systemd's sd_notify(3): "READY=1",
// "STOPPING=1".
void notify_supervisor(std::string_view state);

}  // namespace coracle::port_linux
