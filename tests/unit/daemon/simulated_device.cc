// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/daemon/simulated_device.h"

#include "control/control.h"
#include "daemon/local_node.h"

namespace coracle::daemon {

namespace {

class SimulatedNode final : public LocalNode {
 public:
  SimulatedNode(SimulatedPorts& ports, const Config& config) : ports_(ports), config_(config) {}

  Result<> set_up_links(const Layout&) override { return {}; }
  Result<> start(const Layout& layout, NodeClients clients, NodeRole role) override {
    node::AgentOptions options;
    options.node_name = layout.node_name;
    options.node_ip = layout.node_ip.text();
    options.data_directory = config_.data_dir;
    options.run_directory = config_.run_dir;
    options.pod_cidr = layout.node_cidr;
    options.is_confirmed = role.is_confirmed;
    const node::AgentPorts ports{ports_.clock(),  ports_.disk(),          ports_.random(),
                                 ports_.links(),  ports_.sandboxes,       ports_.network(),
                                 ports_.queues(), ports_.machine.budget()};
    agent_ = std::make_unique<node::Agent>(clients.node, ports, std::move(options));
    return agent_->start();
  }
  void on_links_changed() override {}
  Result<std::string> report_network(bool) override {
    return fail(Code::kUnavailable, "no links are simulated");
  }
  Result<> check_runtime() const override { return {}; }
  node::Agent* agent() override { return agent_.get(); }

 private:
  SimulatedPorts& ports_;
  const Config& config_;
  std::unique_ptr<node::Agent> agent_;
};

}  // namespace

SimulatedDevice::SimulatedDevice(port_sim::World& world,
                                 std::unique_ptr<SimulatedPorts> ports,
                                 const std::string& name,
                                 const std::string& role)
    : Platform(*ports),
      world_(world),
      ports_(std::move(ports)),
      run_ended_(clock().timer(*this)) {
  const std::vector<std::string> flags = {"--node-name", name, "--bind-address", "0.0.0.0"};
  config = read_arguments(flags, kServer, {}, disk())->config;
  config.role = role;
  ports_->fake_links.of_host = {{"eth0", *parse_cidr(machine().address() + "/24")}};
  ASSERT(disk().make_directories("/proc") && disk().make_directories(config.data_dir));
  ASSERT(
      disk().write_file("/proc/meminfo", "MemTotal: 1000000 kB\nMemAvailable: 900000 kB\n", 0444));
  ASSERT(disk().sync_file_system("/"));
}

void SimulatedDevice::start() {
  ASSERT(!is_running());
  lifecycle_ = {};
  begin_run();
}

void SimulatedDevice::begin_run() {
  Platform& platform = *this;
  run_ = std::make_unique<DaemonRun>(lifecycle_, platform, config);
}

void SimulatedDevice::kill() {
  events_ = nullptr;
  run_.reset();
  run_ended_->disarm();
  machine().queues().kill();
}

void SimulatedDevice::cut_power() {
  machine().disk().power_off();
  kill();
  machine().disk().faults() = {};
  power_off_at_phase = 0;
  machine().disk().power_on();
  ASSERT(disk().remove_tree(config.run_dir));
}

void SimulatedDevice::change_address(const std::string& address) {
  world_.net().name(this->address(), 0);
  world_.net().name(address, machine().number());
  ports_->fake_links.of_host = {{"eth0", *parse_cidr(address + "/24")}};
  events_->on_links_changed();
}

Result<std::string> SimulatedDevice::command(const std::vector<std::string>& words) {
  struct Reply final : port::StreamEvents {
    void on_bytes(std::string_view bytes) override { line += bytes; }
    void on_closed(std::string_view) override { is_closed = true; }
    std::string line;
    bool is_closed = false;
  } reply;
  json::Tree request;
  const json::Node list = request.make_object().array("words");
  for (const std::string& word : words)
    list.append(std::string_view(word));
  const auto stream = network().connect_local(control::control_path(config.run_dir), reply);
  stream->send(json::write(request.root()) + "\n");
  world_.run_until([&] { return reply.is_closed || reply.line.ends_with('\n'); }, seconds(30));
  json::Tree tree;
  const json::Node answer = TRY(tree.parse(reply.line).with("no answer"));
  const std::string text(answer["text"].string());
  if (answer["ok"].boolean()) return text;
  return fail(Code::kUnavailable, text);
}

std::unique_ptr<LocalNode> SimulatedDevice::make_node(const Config& options) {
  return std::make_unique<SimulatedNode>(*ports_, options);
}

void SimulatedDevice::on_phase(Phase phase) {
  phases.push_back(phase);
  if (phases.size() == power_off_at_phase) machine().disk().power_off();
}

Result<> SimulatedDevice::watch(PlatformEvents& events) {
  events_ = &events;
  return {};
}

void SimulatedDevice::on_alarm(port::Timer&) {
  kill();
  if (phase() == Phase::kIdle) begin_run();
}

}  // namespace coracle::daemon
