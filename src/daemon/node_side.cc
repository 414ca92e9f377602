// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/node_side.h"

#include "api/network/agent_link.h"
#include "api/node_labels.h"
#include "api/pod/shared_images.h"
#include "apiserver/auth/pod_references.h"
#include "base/bytes.h"
#include "base/log.h"
#include "config/device_settings.h"
#include "config/environment.h"
#include "config/image_settings.h"
#include "config/node_taints.h"
#include "config/pod_settings.h"
#include "config/release.h"
#include "daemon/cri_components.h"
#include "network/node/links/connman.h"
#include "node/cri/runtime_choice.h"
#include "node/device/devices.h"
#include "port/linux/block_devices.h"
#include "port/linux/nfs.h"
#include "port/linux/plugin_host.h"
#include "port/linux/sandbox/sandbox.h"
#include "storage/node/csi/csi_volumes.h"
#include "storage/node/replication/replicated_volumes.h"
#include "update/node/updater.h"

namespace coracle::daemon {

namespace {

// The API would refuse the whole registration because of such a label.
void drop_restricted_labels(const api::State& state, node::AgentOptions& options) {
  const api::ObjectRef own = state.get(api::kNode, {}, options.node_name);
  json::Tree tree;
  const json::Node present = own ? own->parse(tree)["metadata"]["labels"] : json::Node();
  std::erase_if(options.labels, [&](const auto& label) {
    if (api::node_may_set_label(label.first)) return false;
    if (!present[label.first] || present[label.first].string() != label.second)
      LOG(kWarn, "node: an agent may not set this label; use kubectl label node",
          kv("label", label.first));
    return true;
  });
}

std::unique_ptr<node::Attachments> make_attachments(port_linux::Machine& machine,
                                                    const Config& config,
                                                    const Layout& layout) {
  node::CniNode node{machine.disk(), port_linux::plugin_host(), config.data_dir, config.run_dir,
                     ranges_of(layout.cluster_cidr)};
  for (const Cidr& range : ranges_of(layout.service_cidr))
    node.cluster_ranges.push_back(range);
  return std::make_unique<node::Attachments>(std::move(node), machine.clock(), machine.queues());
}

}  // namespace

NodeSide::NodeSide(port_linux::Machine& machine, const Config& config, std::string runtime_version)
    : machine_(machine),
      config_(config),
      runtime_version_(std::move(runtime_version)) {}

NodeSide::~NodeSide() = default;

Result<> NodeSide::choose_runtime() {
  const std::string socket = TRY(node::parse_runtime_endpoint(config_.container_runtime_endpoint));
  TRY(node::record_runtime_choice(machine_.disk(), config_.data_dir, config_.run_dir, socket));
  if (!socket.empty())
    cri_ = std::make_unique<CriComponents>(machine_, config_, socket,
                                           machine_.queues().queue(port::QueueName::kImages));
  return {};
}

// A kernel without IPv6 serves what its cluster has of IPv4.
Layout NodeSide::as_served(const Layout& layout) const {
  Layout served = layout;
  if (layout.cluster_cidr.four && layout.cluster_cidr.six &&
      !machine_.disk().stat("/proc/sys/net/ipv6/conf/all/forwarding")) {
    for (Networks* each : {&served.cluster_cidr, &served.node_cidr, &served.service_cidr})
      each->six.reset();
    served.node_ip6.reset();
  }
  return served;
}

Result<> NodeSide::set_up_links(const Layout& whole) {
  network_ = std::make_unique<NodeNetwork>(machine_, config_, as_served(whole));
  return network_->set_up_bridge();
}

Result<> NodeSide::start(const Layout& whole, NodeClients clients, NodeRole role) {
  const Layout layout = as_served(whole);
  if (whole.cluster_cidr.six && !layout.cluster_cidr.six)
    LOG(kWarn, "daemon: the kernel does not support IPv6; Pods on this node get IPv4 only");
  if (layout.cluster_cidr.six.has_value() != layout.node_cidr.six.has_value())
    LOG(kWarn,
        "daemon: the IP families of this node's Pod CIDRs differ from cluster-cidr, which changed "
        "after the node registered",
        kv("pods", layout.node_cidr.text()), kv("cluster-cidr", layout.cluster_cidr.text()));
  TRY(choose_runtime());
  const node::AgentPorts ports{machine_.clock(),  machine_.disk(),      machine_.random(),
                               machine_.links(),  machine_.sandboxes(), machine_.network(),
                               machine_.queues(), machine_.budget()};
  node::AgentOptions chosen = TRY(options(layout, role));
  chosen.runtime = std::make_shared<port_linux::Crun>(config_.crun);
  if (cri_) chosen.cri = &cri_->runtime;
  chosen.monitor_data_disk = true;
  node::DeviceOptions devices = TRY(device_options(config_));
  devices.node_name = layout.node_name;
  port::FileWatcher* const files = devices.patterns.empty() ? nullptr : &machine_.files();
  devices_ = std::make_unique<node::Devices>(
      node::DevicePorts{ports.clock, ports.disk, ports.network, ports.queues, files, ports.budget},
      clients.node, std::move(devices));
  chosen.devices = devices_.get();
  chosen.nfs = &port_linux::nfs_client();
  chosen.block_devices = &port_linux::block_devices();
  attachments_ = make_attachments(machine_, config_, layout);
  attachments_->charge_to(machine_.budget().shares);
  attachments_->use_pod_ranges_of(clients.proxy.state());
  chosen.attachments = attachments_.get();
  if (!role.is_server) drop_restricted_labels(clients.node.state(), chosen);
  start_static_pods(layout, clients.node);
  agent_ = std::make_unique<node::Agent>(*static_pods_, ports, std::move(chosen));
  agent_->use_static_pods(*static_pods_);
  agent_->volumes().add_driver<node::ReplicatedVolumes>(
      agent_->kept_data(), port_linux::block_devices(), machine_.replication_filter());
  // The kubelet's path exists once on a machine, and a daemon with another cgroup is not alone.
  agent_->volumes().add_driver<node::CsiVolumes>(
      machine_.files(), port_linux::block_devices(),
      !config_.kubelet_dir.empty() || config_.cgroup_parent == "coracle");
  if (cri_) {
    agent_->images().use_runtime(cri_->images);
    cri_->runtime.serve_node(cri_->images, agent_->networked_pods());
  }
  // The proxy only reads, and must know the host ports of static Pods that have no mirror.
  api::Client& peers =
      &clients.policy_peers == &clients.proxy ? *static_pods_ : clients.policy_peers;
  TRY(network_->start(clients.node, *static_pods_, peers, clients.health,
                      agent_->networked_pods()));
  TRY(agent_->start().with("cannot start the node agent"));
  if (!cri_) runtime_check_ = std::make_unique<RuntimeCheck>(machine_, config_, *agent_);
  // A foreign server would not protect the order.
  if (!role.has_foreign_server && !role.is_standalone) start_updater();
  return {};
}

void NodeSide::start_updater() {
  updater_ = std::make_unique<node::Updater>(
      *client_,
      node::ImagePorts{machine_.clock(), machine_.disk(), machine_.random(), machine_.queues()},
      port_linux::plugin_host(), agent_->images(),
      node::UpdateOptions{node_name_, agent_->context().machine.boot_id,
                          config_.data_dir + "/update", config_.data_dir + "/slots.json",
                          config_.run_dir, environment_variable("PATH")});
}

Result<> NodeSide::check_runtime() const {
  return runtime_check_ ? runtime_check_->outcome() : Result<>();
}

void NodeSide::start_static_pods(const Layout& layout, api::Client& client) {
  node_name_ = layout.node_name;
  client_ = &client;
  static_pods_ = std::make_unique<node::StaticPods>(
      node::StaticPods::Context{client, machine_.clock(), machine_.disk(), machine_.random(),
                                machine_.queues(), machine_.files()},
      node::StaticPods::Options{
          {config_.pod_manifest_path, node_name_, apiserver::referenced_resource},
          config_.data_dir,
          join({layout.node_cidr.primary().text(), " ", layout.cluster_dns.text()})},
      node::StaticPods::ProblemCallback(this, &NodeSide::on_static_pod_problem));
}

void NodeSide::on_static_pod_problem(std::string_view reason, const std::string& message) {
  LOG(kWarn, "node: problem with a static Pod", kv("error", message));
  if (!warnings_) warnings_ = std::make_unique<cluster::NodeWarnings>(*client_, machine_.clock());
  warnings_->add(node_name_, reason, message);
}

void NodeSide::on_links_changed() {
  if (network_ != nullptr) network_->on_host_changed();
}

Result<node::AgentOptions> NodeSide::options(const Layout& layout, NodeRole role) const {
  node::AgentOptions options;
  options.kubelet_version = kubernetes_version(kRelease.version, kSource.commit);
  options.node_name = layout.node_name;
  options.hardware_digest = config_.hardware_digest;
  TRY(apply_image_settings(config_, options));
  TRY(apply_pod_settings(config_, machine_.disk(), options));
  options.has_secret_cmdline = config_.has_secret_on_kernel_cmdline;
  // The kernel's log repeats its command line.
  if (options.has_secret_cmdline &&
      !machine_.disk().write_file("/proc/sys/kernel/dmesg_restrict", "1", 0644))
    LOG(kWarn,
        "daemon: cannot set kernel.dmesg_restrict; Pods may find the token in the kernel's log");
  options.run_directory = config_.run_dir;
  options.kubelet_directory = config_.kubelet_dir.empty() ? node::default_kubelet_directory(
                                                                machine_.disk(), config_.run_dir)
                                                          : config_.kubelet_dir;
  options.replication = node::drbd_obstacle(machine_.disk(), port_linux::block_devices());
  if (options.replication.empty()) options.replication = api::kReplicationAvailable;
  options.log_link_directory = "/var/log";
  options.pod_cidr = layout.node_cidr;
  options.bridge = config_.bridge;
  options.has_connman_link_names =
      port_linux::find_program("connmand") && node::connman_takes_veth_links(machine_.disk());
  options.cgroup_parent = config_.cgroup_parent;
  options.pods_max = config_.max_pods;
  options.cluster_dns = layout.cluster_dns.text();
  options.cluster_domain = config_.cluster_domain;
  options.resolv_conf = config_.resolv_conf;
  options.network = network_.get();
  options.node_ip = layout.node_ip.text();
  if (layout.node_ip6) options.node_ip += "," + layout.node_ip6->text();
  options.external_ips = layout.external_ips;
  options.runtime_version = runtime_version_;
  options.taints = TRY(node_taints_json(config_.node_taint));
  options.is_confirmed = role.is_confirmed;
  if (!role.is_server) options.remote_heartbeat = api::agent_heartbeat(config_.metered);
  options.has_foreign_server = role.has_foreign_server;
  if (role.has_foreign_server) options.remote_heartbeat = node::kKubeletHeartbeat;
  if (role.is_server) options.labels.emplace_back(api::kServerNodeLabel, "true");
  for (const std::string& label : config_.node_label) {
    const size_t equals = label.find('=');  // make_layout has looked at them
    options.labels.emplace_back(label.substr(0, equals), label.substr(equals + 1));
  }
  return options;
}

}  // namespace coracle::daemon
