// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/node_network.h"

#include "network/api/links.h"
#include "network/api/vip_annotations.h"
#include "port/linux/wireguard/wireguard.h"

namespace coracle::daemon {

namespace {

// Moving an address breaks its connections, which trouble of the servers alone need not.
constexpr Duration kPoolDoubt = seconds(30);

// The cluster's DNS address leads to the server of this node.
proxy::ProxyOptions proxy_options(const Config& config, const Layout& layout) {
  proxy::ProxyOptions options{
      layout.service_cidr, layout.cluster_cidr, config.bridge, layout.node_name, {}};
  for (const port::Transport transport : {port::Transport::kTcp, port::Transport::kUdp}) {
    options.own.push_back({{layout.cluster_dns, transport, proxy::kDnsPort},
                           {{layout.gateway(), proxy::kDnsListenPort}}});
  }
  return options;
}

Result<proxy::DnsServerOptions> dns_options(const Config& config, const Layout& layout) {
  proxy::DnsServerOptions options{
      layout.gateway(),
      {config.cluster_domain, layout.cluster_dns, layout.service_cidr, layout.cluster_cidr}};
  options.resolv_conf = config.resolv_conf;
  options.zone.hosts = TRY(proxy::parse_dns_hosts(config.dns_host));
  options.stubs = TRY(proxy::parse_dns_stubs(config.dns_stub));
  return options;
}

}  // namespace

Result<> check_network_options(const Config& config) {
  if (config.pod_mtu != 0 && config.pod_mtu < 576)
    return fail(Code::kBadRequest, "pod-mtu: must be at least 576, or 0 to follow the uplink");
  if (!config.resolv_conf.starts_with('/'))
    return fail(Code::kBadRequest, "resolv-conf: must be an absolute path");
  TRY(dns_options(config, {}));
  return {};
}

NodeNetwork::NodeNetwork(port_linux::Machine& machine, const Config& config, const Layout& layout)
    : machine_(machine),
      config_(config),
      layout_(layout),
      reconciler_({machine.clock(), machine.links(), machine.host_network()},
                  {config.bridge, layout.node_ip, layout.node_cidr, layout.cluster_cidr,
                   layout.service_cidr, static_cast<uint32_t>(config.pod_mtu)},
                  {this, &NodeNetwork::on_reconciled}),
      tunnel_(machine.host_network(),
              machine.tunnel(),
              {config.bridge,
               static_cast<uint16_t>(config.vxlan_port),
               static_cast<uint32_t>(config.pod_mtu),
               {layout.node_ip, layout.node_cidr}}) {}

Result<> NodeNetwork::start(api::Client& node_client,
                            api::Client& proxy_client,
                            api::Client& policy_peers,
                            proxy::ClusterHealth& health,
                            node::NetworkedPods& pods) {
  proxy::DnsServerOptions names = TRY(dns_options(config_, layout_));
  port::Clock& clock = machine_.clock();
  events_ = std::make_unique<api::EventRecorder>(node_client, clock, machine_.random(),
                                                 api::EventSource{"kube-proxy", layout_.node_name});
  proxy::ProxyOptions rules = proxy_options(config_, layout_);
  rules.events = events_.get();
  rules.listeners = listener_ports(config_);
  rules.node_ips = {layout_.node_ip};
  if (layout_.node_ip6) rules.node_ips.push_back(*layout_.node_ip6);
  rules.api_vip = layout_.api_vip;
  rules.gateway = layout_.gateway();
  rules.rule_bytes_max = machine_.budget().request_bytes_max;
  proxy_ = std::make_unique<proxy::ServiceProxy>(proxy_client, clock, machine_.packet_filter(),
                                                 std::move(rules));
  const proxy::DnsPorts ports{clock,
                              machine_.disk(),
                              machine_.random(),
                              machine_.network(),
                              machine_.datagrams(),
                              machine_.budget(),
                              machine_.queues()};
  dns_ =
      std::make_unique<proxy::DnsServer>(proxy_client, proxy_->slices(), ports, std::move(names));
  encryption_ = std::make_unique<node::PodEncryption>(
      node::WireGuardContext{node_client, clock, machine_.disk(), machine_.random(),
                             machine_.queues(), machine_.datagrams(), machine_.host_network(),
                             port_linux::wireguard(), machine_.encryption_filter(), pods},
      node::WireGuardOptions{layout_.node_name, config_.data_dir, config_.bridge, layout_.node_cidr,
                             static_cast<uint16_t>(config_.wireguard_port), config_.metered});
  routes_ =
      std::make_unique<node::PeerRoutes>(node_client, clock, machine_.links(), layout_.node_name,
                                         layout_.cluster_cidr, &tunnel_, encryption_.get());
  policies_ = std::make_unique<proxy::PolicyEnforcer>(
      proxy::PolicyEnforcer::Context{proxy_client, policy_peers, *this, clock,
                                     machine_.policy_filter(), events_.get()},
      proxy::EnforcerOptions{layout_.node_name,
                             node::pod_link_prefixes(config_.bridge),
                             {layout_.cluster_dns, {layout_.gateway(), proxy::kDnsListenPort}},
                             layout_.node_cidr.six.has_value()});
  pods_ = &pods;
  reconciler_.use_pods(pods);
  reconciler_.follow_service_ranges(proxy_client);
  proxy_->start();
  dns_->start();
  health_ = std::make_unique<proxy::HealthServer>(
      proxy::HealthServer::Context{proxy_client, *proxy_, clock, machine_.network(),
                                   machine_.budget()},
      proxy::HealthOptions{
          layout_.node_name,
          {layout_.bind_address.text(), static_cast<uint16_t>(config_.proxy_health_port)}});
  pool_reporter_ = std::make_unique<proxy::VipReporter>(node_client, clock, layout_.node_name,
                                                        api::kPoolAddressesAnnotation);
  pool_ = std::make_unique<proxy::PoolAnnouncer>(
      proxy_client, proxy_->slices(),
      proxy::VipAnnouncer::Context{clock, machine_.frames(), machine_.host_network(), health,
                                   kPoolDoubt, nullptr, pool_reporter_.get()},
      layout_.node_name);
  routes_->start();
  on_reconciled();
  return {};
}

Result<> NodeNetwork::set_up_bridge() {
  const std::string& bridge = config_.bridge;
  forwarding_ = machine_.forwarding().apply(
      {{bridge, node::tunnel_link_name(bridge), node::wireguard_link_name(bridge)},
       layout_.node_cidr.six.has_value(),
       config_.run_dir + node::kForwardingStateFile});
  return reconciler_.reconcile();
}

void NodeNetwork::on_host_changed() {
  static_cast<void>(set_up_bridge());  // a failure is in the status
}

void NodeNetwork::on_reconciled() {
  if (pods_ == nullptr) return;
  proxy_->repair(reconciler_.host_addresses());
  proxy_->on_local_pods_changed(local_pods());
  routes_->look(reconciler_.host_addresses());
  policies_->repair();
  pool_->on_host_changed();
  pods_->on_network_status();
}

std::vector<proxy::LocalPod> NodeNetwork::local_pods() const {
  std::vector<proxy::LocalPod> all;
  for (const node::NetworkedPod& pod : pods_->networked_pods()) {
    all.push_back({pod.ns, pod.object, pod.link.host_name, {}});
    for (const port::PodAddress& each : pod.link.addresses)
      all.back().addresses.push_back(each.address.address);
  }
  return all;
}

Result<> NodeNetwork::prepare_for_pod() {
  const std::string& failure = reconciler_.status().failure;
  if (!failure.empty()) return fail(Code::kUnavailable, failure);
  if (!encryption_->filter_failure().empty())
    return fail(Code::kUnavailable, encryption_->filter_failure());
  proxy_->on_local_pods_changed(local_pods());
  return policies_->sync();
}

Result<std::string> NodeNetwork::report(bool probes) {
  if (probes && encryption_->link() != nullptr) encryption_->link()->check();
  json::Tree tree;
  const auto root = tree.make_object();
  const node::NetworkStatus now = status();
  root.set("problem", now.failure.empty() ? now.message : now.failure);
  for (const Cidr& range : ranges_of(layout_.node_cidr))
    root.array("gateways").append(range.nth(1).text());
  root.set("service", layout_.service_cidr.primary().nth(1).text());
  root.set("dns", layout_.cluster_dns.text());
  root.set("domain", config_.cluster_domain);
  root.set("wireguardPort", config_.wireguard_port);
  root.set("wireguardLink", node::wireguard_link_name(config_.bridge));
  if (forwarding_) {
    for (const std::string_view link : forwarding_->ip4)
      root.object("notRouted").array("IPv4").append(link);
    for (const std::string_view link : forwarding_->ip6)
      root.object("notRouted").array("IPv6").append(link);
  }
  TRY(routes_->report(root));
  return json::write(root);
}

node::NetworkStatus NodeNetwork::status() const {
  node::NetworkStatus status = reconciler_.status();
  if (!forwarding_)
    node::add_warning(status, "ForwardingBlocked",
                      "cannot turn on forwarding: " + forwarding_.error().message);
  if (pods_ == nullptr) return status;
  if (const std::string problem = proxy_->problem(); !problem.empty())
    node::add_warning(status, "ServiceRulesFailed", problem);
  if (!policies_->problem().empty())
    node::add_warning(status, "PolicyRulesFailed", policies_->problem());
  encryption_->add_to(status);
  if (const std::string problem = routes_->problem(); !problem.empty())
    node::add_warning(status, "NoRouteToNode", problem);
  if (!pool_->problem().empty()) node::add_warning(status, "AddressNotAnnounced", pool_->problem());
  return status;
}

}  // namespace coracle::daemon
