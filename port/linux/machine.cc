// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/machine.h"

#include <signal.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

#include <array>
#include <utility>

#include "budget/budget.h"
#include "port/linux/clock.h"
#include "port/linux/datagrams.h"
#include "port/linux/disk.h"
#include "port/linux/frames.h"
#include "port/linux/jobs.h"
#include "port/linux/net.h"
#include "port/linux/netlink/link_watch.h"
#include "port/linux/netlink/links.h"
#include "port/linux/netlink/tunnel.h"
#include "port/linux/nft/packet_filter.h"
#include "port/linux/process.h"
#include "port/linux/random.h"
#include "port/linux/sandbox/sandbox.h"
#include "port/linux/service/inotify_watcher.h"
#include "port/linux/service/memory_trimmer.h"

namespace coracle::port_linux {

namespace {

// A job may outlive the machine, and even the destructors of static objects. What jobs use has no
// state, and is never destroyed.
template <class Stateless>
Stateless& everlasting() {
  static Stateless* const kObject = new Stateless;
  return *kObject;
}

}  // namespace

struct Machine::Parts {
  explicit Parts(const MachineOptions& options)
      : sandboxes(loop, network, processes, {options.shim_path, options.runtime_path}) {}

  Loop loop;
  LoopClock clock{loop};
  std::unique_ptr<budget::Budget> budget = std::make_unique<budget::Budget>(clock);
  ThreadQueues queues{loop, budget};
  LoopNetwork network{loop, queues};
  LoopDatagramNetwork datagrams{loop};
  InotifyWatcher files{loop, clock};
  LoopProcesses processes{loop};
  ShimSandboxes sandboxes;
  NftPacketFilter packet_filter;
  VxlanTunnel tunnel{loop, packet_filter.tunnel_filter()};
  LoopFrameNetwork frames{loop};
  std::array<UvHandle<uv_signal_t>, 3> signals;
  std::unique_ptr<LinkWatch> link_watch;
  std::unique_ptr<MemoryTrimmer> trimmer;
};

Machine::Machine(const MachineOptions& options) {
  // A peer that went away shows as an error of write(2). libuv gives children the default back.
  ::signal(SIGPIPE, SIG_IGN);
#ifdef __GLIBC__
  ::mallopt(M_ARENA_MAX,
            1);  // one heap for the loop and all job queues: less memory held back by each
  // Bodies and lists come and go as mappings of their own. Left to itself glibc raises its limit to
  // the largest body it has seen, and what the heap grew by then stays for ever.
  ::mallopt(M_MMAP_THRESHOLD, 64 * 1024);
  ::mallopt(M_TRIM_THRESHOLD, 128 * 1024);
  // Each request allocates large blocks, and glibc merges all fast bins before each of those.
  ::mallopt(M_MXFAST, 0);
#endif
  parts_ = std::make_unique<Parts>(options);
}

Machine::~Machine() = default;

port::Clock& Machine::clock() {
  return parts_->clock;
}
port::Random& Machine::random() {
  return everlasting<KernelRandom>();
}
port::Network& Machine::network() {
  return parts_->network;
}
port::DatagramNetwork& Machine::datagrams() {
  return parts_->datagrams;
}
port::Disk& Machine::disk() {
  return everlasting<RealDisk>();
}
port::FileWatcher& Machine::files() {
  return parts_->files;
}
port::Processes& Machine::processes() {
  return parts_->processes;
}
port::PacketFilter& Machine::packet_filter() {
  return parts_->packet_filter;
}
port::Forwarding& Machine::forwarding() {
  return parts_->packet_filter.forwarding();
}
port::PolicyFilter& Machine::policy_filter() {
  return parts_->packet_filter.policies();
}
port::ReplicationFilter& Machine::replication_filter() {
  return parts_->packet_filter.replication_filter();
}
port::Tunnel& Machine::tunnel() {
  return parts_->tunnel;
}
port::EncryptionFilter& Machine::encryption_filter() {
  return parts_->packet_filter.encryption_filter();
}
port::FrameNetwork& Machine::frames() {
  return parts_->frames;
}
port::Redirect& Machine::redirect() {
  return parts_->packet_filter.redirect();
}
port::Links& Machine::links() {
  return everlasting<RouteLinks>();
}
port::HostNetwork& Machine::host_network() {
  return everlasting<RouteLinks>();
}
port::Sandboxes& Machine::sandboxes() {
  return parts_->sandboxes;
}
port::JobQueues& Machine::queues() {
  return parts_->queues;
}
budget::Budget& Machine::budget() {
  return *parts_->budget;
}
void Machine::set_memory_budget(size_t bytes) {
  parts_->budget = std::make_unique<budget::Budget>(parts_->clock, bytes);
}

namespace {

volatile sig_atomic_t has_stop_signal = 0;
void (*loop_signal_handler)(int) = nullptr;

// libuv drops a signal that comes after the last turn of its loop.
void note_stop_signal(int signal) {
  has_stop_signal = 1;
  loop_signal_handler(signal);
}

void on_signal(uv_signal_t* handle, int signal) noexcept {
  static_cast<SignalEvents*>(handle->data)->on_signal(signal);
}

}  // namespace

void Machine::watch_signals(SignalEvents& events) {
  const std::array<int, 3> watched{SIGTERM, SIGINT, SIGHUP};
  for (size_t i = 0; i < watched.size(); i++) {
    parts_->signals[i].reset(new uv_signal_t);
    uv_signal_init(parts_->loop.uv(), parts_->signals[i].get());
    parts_->signals[i]->data = &events;
    uv_signal_start(parts_->signals[i].get(), on_signal, watched[i]);
  }
  for (const int signal : {SIGTERM, SIGINT}) {
    struct sigaction action {};
    ::sigaction(signal, nullptr, &action);
    if (action.sa_handler == note_stop_signal) continue;
    loop_signal_handler = std::exchange(action.sa_handler, note_stop_signal);
    ::sigaction(signal, &action, nullptr);
  }
}

bool was_asked_to_stop() {
  return has_stop_signal != 0;
}

Result<> Machine::watch_links(LinkEvents& events) {
  parts_->link_watch =
      TRY(LinkWatch::open(parts_->loop, parts_->clock, parts_->packet_filter.session(), events));
  parts_->tunnel.listen(parts_->link_watch.get());
  return {};
}

void Machine::trim_memory_when_quiet() {
  parts_->trimmer.reset();  // the loop has one listener
  parts_->trimmer = std::make_unique<MemoryTrimmer>(parts_->loop, parts_->clock);
}

void Machine::measure_turns() {
  parts_->loop.measure_turns();
}

Result<PipedProcess> Machine::spawn_piped(const port::SpawnOptions& options,
                                          port::ProcessEvents& events) {
  return parts_->processes.spawn_piped(options, events);
}

void Machine::run() {
  parts_->loop.run();
}
void Machine::stop() {
  parts_->loop.stop();
}
uint64_t Machine::turns() const {
  return parts_->loop.turns();
}

}  // namespace coracle::port_linux
