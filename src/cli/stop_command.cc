// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle stop`: stops the Pods, the daemon and its supervisor, and removes what the kernel holds
// for them. The daemon stops the Pods if it can, so that DNS and the API serve them to the end. If
// it is absent or hangs, this command does.
#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include <unistd.h>

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/supervisor_command.h"
#include "cluster/startup/rehearsal.h"
#include "control/stop_control.h"
#include "network/api/links.h"
#include "network/node/cni/cni_calls.h"
#include "network/node/links/network_reconciler.h"
#include "network/node/links/peer_tunnel.h"
#include "node/cri/cri_runtime.h"
#include "node/cri/runtime_choice.h"
#include "node/host/cgroups.h"
#include "node/runtime/crun_runtime.h"
#include "node/runtime/detached_pod.h"
#include "port/forwarding.h"
#include "port/linux/block_devices.h"
#include "port/linux/machine.h"
#include "port/linux/netlink/isolated_network.h"
#include "port/linux/plugin_host.h"
#include "port/linux/sandbox/host_namespaces.h"
#include "port/linux/service/pid_file_owner.h"
#include "storage/node/replication/drbd_device.h"

namespace coracle::cli {

namespace {

constexpr Duration kDaemonSilenceMax = seconds(10);
constexpr Duration kLeftoverGrace = seconds(5);  // for Pods whose spec the daemon could not read
constexpr Duration kSandboxPatience = seconds(20);
constexpr Duration kPoll = milliseconds(20);

// Ends the wait for a daemon that has sent no notice for too long.
class SilenceTimeout final : port::Alarm {
 public:
  explicit SilenceTimeout(port_linux::Machine& machine)
      : machine_(machine),
        timer_(machine.clock().timer(*this)) {
    on_notice({});
  }
  void on_notice(const control::Notice&) {
    timer_->arm(machine_.clock().now() + kDaemonSilenceMax);
  }

 private:
  void on_alarm(port::Timer&) override { machine_.stop(); }

  port_linux::Machine& machine_;
  std::unique_ptr<port::Timer> timer_;
};

// The number of Pods that the daemon has stopped; nothing if it did not.
std::optional<uint64_t> stop_pods_through_daemon(const Config& config) {
  if (!port_linux::pid_file_owner(config.pid_file)) return std::nullopt;
  port_linux::Machine machine;
  SilenceTimeout timeout(machine);
  const auto answer = control::ask_daemon(machine, control::control_path(config.run_dir),
                                          {"stop", config.shutdown_grace_period},
                                          {&timeout, &SilenceTimeout::on_notice});
  if (!answer) return std::nullopt;
  // It exits by itself. A signal now would cut short the transfer of leadership.
  port_linux::wait_for_pid_file_release(config.pid_file, kDaemonSilenceMax);
  return parse_unsigned(*answer);
}

// The Pods that the daemon has left running.
class DetachedPods final : node::StoppablePods, node::ShutdownListener, port::Alarm {
 public:
  DetachedPods(port_linux::Machine& machine, const Config& config) : machine_(machine) {
    const std::string directory = config.data_dir + "/pods";
    const std::string socket = node::recorded_runtime_socket(machine.disk(), config.run_dir);
    if (!socket.empty())
      cri_.emplace(node::CriPorts{machine.clock(), machine.disk(), machine.network(), host_,
                                  machine.queues()},
                   socket, config.run_dir);
    node::Runtime& runtime = cri_ ? static_cast<node::Runtime&>(*cri_) : crun_;
    const node::DetachedPodPorts ports{machine.clock(), machine.disk(), machine.network(),
                                       machine.random(), runtime};
    const auto uids = machine.disk().list(directory);
    for (const std::string& uid : uids ? *uids : std::vector<std::string>())
      pods_.push_back(std::make_unique<node::DetachedPod>(ports, join({directory, "/", uid}),
                                                          join({config.run_dir, "/pods/", uid})));
  }

  // Returns how many were running.
  Result<uint64_t> stop(Duration grace) {
    if (grace.ns > 0 && !pods_.empty()) {
      const node::Shutdown shutdown(machine_.clock(), *this, grace, *this);
      machine_.run();
    }
    for (const auto& pod : pods_)
      pod->kill();
    give_up_at_ = machine_.clock().now() + kSandboxPatience;
    const std::unique_ptr<port::Timer> timer = machine_.clock().timer(*this);
    timer->arm(machine_.clock().now());
    machine_.run();
    if (!are_gone() && cri_ && !cri_->is_connected())
      return fail(Code::kUnavailable, "cannot stop the Pods: " + cri_->problem());
    if (!are_gone())
      return fail(Code::kUnavailable,
                  "cannot stop all Pods: some did not exit within 20 s; run the command again");
    return static_cast<uint64_t>(std::ranges::count_if(pods_, &node::DetachedPod::was_running));
  }

 private:
  std::vector<node::StoppablePod*> stoppable_pods() override {
    std::vector<node::StoppablePod*> all;
    for (const auto& pod : pods_)
      all.push_back(pod.get());
    return all;
  }
  void on_shutdown_finished(size_t) override { machine_.stop(); }
  void on_alarm(port::Timer& timer) override {
    if (are_gone() || machine_.clock().now() >= give_up_at_) return machine_.stop();
    timer.arm(machine_.clock().now() + kPoll);
  }
  bool are_gone() const { return std::ranges::none_of(pods_, &node::DetachedPod::has_sandbox); }

  port_linux::Machine& machine_;
  port_linux::RealHostNamespaces host_{machine_.network()};
  node::CrunRuntime crun_{machine_.disk(), machine_.sandboxes()};
  std::optional<node::CriRuntime> cri_;
  std::vector<std::unique_ptr<node::DetachedPod>> pods_;
  Mono give_up_at_;
};

// Deepest first; what is not empty belongs to somebody else and stays.
void remove_cgroup(port::Disk& disk, const std::string& path) {
  if (const auto names = disk.list(path)) {
    for (const std::string& name : *names) {
      const auto stat = disk.stat(join({path, "/", name}));
      if (stat && stat->type == port::FileType::kDirectory)
        remove_cgroup(disk, join({path, "/", name}));
    }
  }
  static_cast<void>(disk.remove_directory(path));
}

void remove_cgroups(port::Disk& disk, const std::string& parent) {
  constexpr std::string_view kMount = "/sys/fs/cgroup";
  remove_cgroup(disk, join({kMount, "/", parent}));
  if (const auto hierarchies = disk.list(std::string(kMount))) {
    for (const std::string& hierarchy : *hierarchies) {
      const std::string path = join({kMount, "/", hierarchy, "/", parent});
      if (disk.stat(path)) remove_cgroup(disk, path);
    }
  }
}

Result<> clean_kernel(port_linux::Machine& machine, const Config& config) {
  // The links and rules of a rehearsal end with its namespace, and those of the host are not its.
  if (const std::string rehearsal = config.run_dir + cluster::kRehearsalNamespaceFile;
      machine.disk().stat(rehearsal)) {
    remove_cgroups(machine.disk(), config.cgroup_parent);
    return port_linux::IsolatedNetwork::remove(rehearsal);
  }
  TRY(machine.links().remove_link(node::tunnel_link_name(config.bridge)));  // before its filter
  TRY(machine.links().remove_link(node::wireguard_link_name(config.bridge)));
  TRY(machine.forwarding().restore(config.run_dir + node::kForwardingStateFile));
  TRY(machine.packet_filter().remove().with("nftables"));
  if (const auto services = parse_networks(config.service_cidr)) {
    for (const Cidr& range : ranges_of(*services))
      TRY(machine.links().remove_route(range));
  }
  for (const Cidr& route : TRY(machine.links().routes_via_gateways()))
    TRY(machine.links().remove_route(route));
  // Namespaces go a moment after their last process; their links need not wait for that.
  for (const std::string& link : TRY(node::list_pod_links(machine.links(), config.bridge))) {
    TRY(machine.links().remove_link(link));
  }
  TRY(machine.links().remove_link(config.bridge));
  remove_cgroups(machine.disk(), config.cgroup_parent);
  return {};
}

}  // namespace

Result<int> run_stop(const Arguments& arguments) {
  const Config& config = arguments.config;
  const Duration grace =
      config.now ? Duration{}
                 : TRY(control::parse_shutdown_grace_period(config.shutdown_grace_period));
  const std::optional<uint64_t> by_daemon =
      grace.ns > 0 ? stop_pods_through_daemon(config) : std::nullopt;
  // A daemon that cannot even be killed must not keep the Pods from stopping.
  const Result<bool> had_daemon = stop_daemon_and_supervisor(config);
  if (had_daemon && (*had_daemon || by_daemon)) print("daemon stopped\n");
  port_linux::Machine machine({config.shim, config.crun});
  DetachedPods left(machine, config);
  Result<uint64_t> by_command = left.stop(by_daemon ? std::min(grace, kLeftoverGrace) : grace);
  // Also if Pods are left: they cannot exit while the writes to a replica are suspended.
  const bool had_replicas =
      machine.disk().stat(config.run_dir + node::kReplicasDirectory).has_value();
  const node::Cgroups cgroups(machine.disk(), "/sys/fs/cgroup", config.cgroup_parent);
  const Result<> detached =
      node::detach_all_replicas(machine.disk(), port_linux::block_devices(), config.run_dir,
                                cgroups.directory("/" + config.cgroup_parent));
  if (!by_command && had_replicas) by_command = left.stop({});
  const uint64_t stopped = by_daemon.value_or(0) + TRY(std::move(by_command));
  node::remove_all_attachments(
      {machine.disk(), port_linux::plugin_host(), config.data_dir, config.run_dir});
  node::forget_runtime_choice(machine.disk(), config.run_dir);
  if (stopped > 0) print(join({std::to_string(stopped), " pods stopped\n"}));
  if (!had_daemon) return had_daemon.error();
  // A server without a node agent needs no root, and has put nothing into the kernel.
  if (::geteuid() == 0 && !config.disable_agent) TRY(clean_kernel(machine, config));
  TRY(detached);
  print("Coracle is stopped on this node\n");
  return 0;
}

}  // namespace coracle::cli
