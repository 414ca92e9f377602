// SPDX-License-Identifier: GPL-2.0-or-later
// The whole daemon on a simulated machine. Only the containers and the host's network set-up are
// fakes.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "daemon/daemon_run.h"
#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::daemon {

// The machine, with the ports that port/sim lacks.
struct SimulatedPorts final : port::HostNetwork,
                              port::FileWatcher,
                              port::FrameNetwork,
                              port::Freezer,
                              port::Redirect {
  explicit SimulatedPorts(port_sim::Machine& own) : machine(own), sandboxes(own.clock()) {}

  port::Clock& clock() { return machine.clock(); }
  port::Random& random() { return machine.random(); }
  port::Network& network() { return machine.network(); }
  port::Disk& disk() { return machine.disk(); }
  port::JobQueues& queues() { return machine.queues(); }
  port::Links& links() { return fake_links; }

  Result<port::NetworkState> read_state() override { return port::NetworkState(); }
  Result<> set_mtu(const std::string&, uint32_t) override { return {}; }
  Result<> remove_address(const std::string&, const Cidr&) override { return {}; }
  Result<std::string> find_forward_drop(const Cidr&, const std::string&) override {
    return std::string();
  }
  std::unique_ptr<port::FileWatch> watch(const std::string&,
                                         port::FileEvents&,
                                         port::WatchScope) override {
    return std::make_unique<port::FileWatch>();
  }
  Result<std::unique_ptr<port::Frames>> open(const std::string&,
                                             port::EtherType,
                                             port::FrameEvents&) override {
    return fail(Code::kIo, "no Ethernet");
  }
  Result<std::unique_ptr<port::Freeze>> freeze(const std::vector<std::string>&, Duration) override {
    return fail(Code::kIo, "no control groups");
  }
  void thaw(const std::string&) override {}
  Result<> apply(const Ip&, const Ip&, uint16_t) override { return {}; }
  Result<> remove() override { return {}; }

  port_sim::Machine& machine;
  node::FakeLinks fake_links;
  node::FakeSandboxes sandboxes;
};

class SimulatedDevice final : Platform, port::Alarm {
 public:
  SimulatedDevice(port_sim::World& world, const std::string& name, const std::string& role)
      : SimulatedDevice(world, std::make_unique<SimulatedPorts>(world.machine(name)), name, role) {}
  ~SimulatedDevice() { kill(); }

  void start();  // a new process
  void kill();
  void cut_power();
  void send_stop_signal() { events_->on_stop_requested(); }
  void change_address(const std::string& address);
  // Through the control socket; it runs the world meanwhile.
  Result<std::string> command(const std::vector<std::string>& words);

  bool is_running() const { return run_ != nullptr; }
  bool has_power() { return machine().disk().platter().powered(); }
  Phase phase() const { return lifecycle_.phase(); }
  std::string failure() const {
    return lifecycle_.outcome() ? "" : lifecycle_.outcome().error().message;
  }
  std::string pki_file(const std::string& name) {
    return *disk().read_file(config.data_dir + "/pki/" + name);
  }
  cluster::Host host() { return *ports_; }
  port_sim::Machine& machine() { return ports_->machine; }
  std::string address() const { return ports_->fake_links.of_host.front().address.address.text(); }

  Config config;
  std::vector<Phase> phases;      // that it has entered
  size_t power_off_at_phase = 0;  // when `phases` reaches this size

 private:
  SimulatedDevice(port_sim::World& world,
                  std::unique_ptr<SimulatedPorts> ports,
                  const std::string& name,
                  const std::string& role);

  budget::Budget& budget() override { return machine().budget(); }
  port::DatagramNetwork& datagrams() override { return machine().datagrams(); }
  port::FileWatcher& files() override { return *ports_; }
  port::Freezer& freezer() override { return *ports_; }
  port::FrameNetwork& frames() override { return *ports_; }
  port::HostNetwork& host_network() override { return *ports_; }
  port::Redirect& redirect() override { return *ports_; }
  void query_runtime(Callback<> done) override { done.complete(); }
  std::unique_ptr<LocalNode> make_node(const Config& options) override;
  void on_phase(Phase phase) override;
  Result<> watch(PlatformEvents& events) override;
  void announce_ready() override {}
  void end_run() override { run_ended_->arm(clock().now()); }
  void on_alarm(port::Timer& timer) override;
  void begin_run();

  port_sim::World& world_;
  std::unique_ptr<SimulatedPorts> ports_;
  std::unique_ptr<port::Timer> run_ended_;
  Lifecycle lifecycle_;
  PlatformEvents* events_ = nullptr;
  std::unique_ptr<DaemonRun> run_;
};

}  // namespace coracle::daemon
