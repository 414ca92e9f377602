// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/layout.h"

#include <algorithm>

#include "api/network/address_pool.h"
#include "api/pod_cidrs.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/sort.h"
#include "config/device_settings.h"
#include "network/api/overlap.h"
#include "node/api/pressure.h"
#include "node/cri/runtime_choice.h"

namespace coracle {

namespace {

Result<Networks> networks(std::string_view option, const std::string& text) {
  const std::optional<Networks> parsed = parse_networks(text);
  if (!parsed)
    return fail(Code::kBadRequest, join({option, ": invalid value \"", text,
                                         "\": expected one CIDR, or an IPv4 and then an IPv6 CIDR, "
                                         "such as 10.42.0.0/16,fd42::/48"}));
  Networks masked;
  for (const Cidr& range : ranges_of(*parsed))
    masked.set(range);
  return masked;
}

Result<Ip> address(std::string_view option, const std::string& text) {
  const auto parsed = parse_ip(text);
  if (!parsed)
    return fail(Code::kBadRequest, join({option, ": \"", text, "\" is not an IP address"}));
  return *parsed;
}

Result<> check_primary_family(std::string_view option, const Ip& ip, const Layout& layout) {
  if (ip.is_ip6() == layout.cluster_cidr.is_ip6_only()) return {};
  return fail(Code::kBadRequest,
              join({option, ": ", ip.text(), " must be an ", ip.is_ip6() ? "IPv4" : "IPv6",
                    " address, because cluster-cidr is ", layout.cluster_cidr.text()}));
}

Result<> read_node_ip(const std::string& text, Layout& layout) {
  const size_t comma = text.find(',');
  layout.node_ip = TRY(address("node-ip", text.substr(0, comma)));
  if (comma != std::string::npos) {
    const std::optional<Ip> second = parse_ip(std::string_view(text).substr(comma + 1));
    if (layout.node_ip.is_ip6() || !second || !second->is_ip6())
      return fail(Code::kBadRequest,
                  "node-ip: the second address must be IPv6, and the first IPv4");
    if (layout.cluster_cidr.is_ip6_only())
      layout.node_ip = *second;
    else
      layout.node_ip6 = second;
  }
  if (layout.node_ip.is_ip6() && !is_loopback(layout.node_ip) &&
      !api::can_be_announced(layout.node_ip))
    return fail(Code::kBadRequest, "node-ip: an IPv6 address must be global or unique local");
  return check_primary_family("node-ip", layout.node_ip, layout);
}

// A socket at :: serves both families.
Result<> read_bind_address(const Config& config, Layout& layout) {
  Ip& bound = layout.bind_address;
  bound = TRY(address("bind-address", config.bind_address));
  if (bound.is_any() && layout.cluster_cidr.is_ip6_only()) bound = any_address(true);
  if (bound.is_any() || is_loopback(bound)) return {};
  return check_primary_family("bind-address", bound, layout);
}

Result<Ip> external_address(std::string_view option, std::string_view text, const Layout& layout) {
  const Ip ip = TRY(address(option, std::string(trim(text))));
  if (api::can_be_announced(ip) && !layout.cluster_cidr.around(ip) &&
      !layout.service_cidr.around(ip))
    return ip;
  return fail(Code::kBadRequest, join({option, ": ", ip.text(),
                                       " is not a unicast address outside the cluster's ranges"}));
}

// As in k3s, a server advertises its node-external-ip unless advertise-address is set.
Result<> read_external_addresses(const Config& config, Layout& layout) {
  std::vector<Ip>& all = layout.external_ips;
  std::optional<Ip> outside;
  for (const std::string& list : config.node_external_ip) {
    for (const std::string_view each : split(list, ',')) {
      const Ip ip = TRY(external_address("node-external-ip", each, layout));
      if (std::ranges::count(all, ip) == 0) all.push_back(ip);
      if (!outside && ip.is_ip6() == layout.node_ip.is_ip6()) outside = ip;
    }
  }
  if (config.role == "agent") return {};
  if (!outside && !all.empty()) outside = all.front();
  if (!config.advertise_address.empty()) {
    outside = TRY(external_address("advertise-address", config.advertise_address, layout));
    if (outside != layout.node_ip && std::ranges::count(all, *outside) == 0)
      all.push_back(*outside);
  }
  const auto port =
      config.advertise_port != 0 ? static_cast<uint16_t>(config.advertise_port) : layout.port;
  // A server that is about to join does not know the cluster's family yet.
  if (!outside && port != layout.port && (all.empty() || config.join.empty()))
    return fail(Code::kBadRequest, "advertise-port: needs advertise-address or node-external-ip");
  if (outside) layout.forwarded = host_and_port(outside->text(), port);
  return {};
}

Result<> find_node_ip(const Config& config, port::Disk& disk, port::Links& links, Layout& layout) {
  const std::string& link = config.node_interface;
  if (link.size() > 15 || link.find_first_of(" \t\n/:,") != std::string::npos ||
      (!link.empty() && link == config.bridge))
    return fail(Code::kBadRequest, join({"node-interface: invalid value \"", link,
                                         "\": expected an interface of the host, such as eth0"}));
  if (!link.empty() && !config.node_ip.empty())
    return fail(Code::kBadRequest, "node-interface and node-ip exclude each other");
  if (!config.node_ip.empty()) return read_node_ip(config.node_ip, layout);
  const std::vector<port::HostAddress> addresses = TRY(links.addresses());
  layout.chosen_address = choose_node_address(config, disk, addresses);
  layout.node_ip = layout.chosen_address.address;
  // The server's certificate is also good at the uplink's address, if the node prefers its LAN.
  for (const port::HostAddress& each : addresses) {
    if (!link.empty() || !each.has_default_route ||
        each.address.is_ip6() != layout.node_ip.is_ip6())
      continue;
    layout.server_addresses.push_back(each.address.address);
    if (!each.address.is_ip6()) break;  // With IPv6, a global and a unique local one are usual.
  }
  return {};
}

// No server would ever register a node with others.
Result<> check_labels(const std::vector<std::string>& labels) {
  for (const std::string& label : labels) {
    const size_t equals = label.find('=');
    if (equals == std::string::npos)
      return fail(Code::kBadRequest,
                  join({"node-label: invalid value \"", label, "\": expected key=value"}));
    std::string problem = api::label_key_problem(label.substr(0, equals));
    if (problem.empty()) problem = api::label_value_problem(label.substr(equals + 1));
    if (!problem.empty())
      return fail(Code::kBadRequest, join({"node-label: \"", label, "\": ", problem}));
  }
  return {};
}

Result<> check_family(const Cidr& pods, const Cidr& node, const Cidr& services) {
  if (!pods.contains(node)) return fail(Code::kBadRequest, "node-cidr must be within cluster-cidr");
  if (pods.contains(services) || services.contains(pods))
    return fail(Code::kBadRequest, "service-cidr and cluster-cidr overlap");
  return {};
}

Error lack_error(std::optional<Cidr> pods, std::optional<Cidr> services, std::string_view what) {
  const char* option = !pods ? "cluster-cidr" : !services ? "service-cidr" : "node-cidr";
  return fail(Code::kBadRequest, join({option, " lacks an ", what}));
}

// As upstream's: a /64 for each node, and no more Services than an allocator can look through.
Result<> check_ip6(const Layout& layout) {
  const std::optional<Cidr>& pods = layout.cluster_cidr.six;
  const std::optional<Cidr>& node = layout.node_cidr.six;
  const std::optional<Cidr>& services = layout.service_cidr.six;
  if (!pods && !node && !services) return {};
  if (!pods || !node || !services)
    return lack_error(pods, services,
                      "IPv6 network: add one after a comma, or remove IPv6 from all networks");
  if (pods->prefix > api::kNodePrefix6)
    return fail(Code::kBadRequest,
                "cluster-cidr: the IPv6 network must be /64 or larger, because each node is "
                "assigned a /64");
  if (node->prefix != api::kNodePrefix6)
    return fail(Code::kBadRequest, "node-cidr: the IPv6 network must be a /64");
  if (services->prefix < 108 || services->prefix > 126)
    return fail(Code::kBadRequest, "service-cidr: the IPv6 network must be between /108 and /126");
  return check_family(*pods, *node, *services);
}

Result<> check_ip4(const Layout& layout) {
  const std::optional<Cidr>& pods = layout.cluster_cidr.four;
  const std::optional<Cidr>& node = layout.node_cidr.four;
  const std::optional<Cidr>& services = layout.service_cidr.four;
  if (!pods && !node && !services) return {};
  if (!pods || !node || !services)
    return lack_error(pods, services,
                      "IPv4 network: add one before a comma, or remove IPv4 from all networks");
  if (node->prefix > 29)
    return fail(Code::kBadRequest, "node-cidr: the network must be /29 or larger");
  return check_family(*pods, *node, *services);
}

Result<> check_networks(const Layout& layout) {
  TRY(check_ip4(layout));
  if (!layout.service_cidr.primary().contains(layout.cluster_dns))
    return fail(Code::kBadRequest, join({"cluster-dns must be within service-cidr: change it from ",
                                         layout.cluster_dns.text(), " to an address in ",
                                         layout.service_cidr.primary().text()}));
  return check_ip6(layout);
}

Result<> check_api_vip(const Layout& layout) {
  if (!layout.api_vip) return {};
  TRY(check_primary_family("api-vip", *layout.api_vip, layout));
  if (is_loopback(layout.bind_address))
    return fail(Code::kBadRequest, "api-vip: not possible with a bind-address on loopback");
  if (layout.api_vip == layout.node_ip || layout.cluster_cidr.around(*layout.api_vip) ||
      layout.service_cidr.around(*layout.api_vip))
    return fail(Code::kBadRequest,
                join({"api-vip: ", layout.api_vip->text(),
                      " is this node's address or in the cluster's ranges; use a free address of "
                      "the servers' LAN"}));
  return {};
}

// The first part of the cluster's networks.
Networks first_part(const Networks& cluster) {
  Networks part;
  for (const Cidr& range : ranges_of(cluster))
    part.set({range.address, api::node_prefix(range)});
  return part;
}

void name_server(const Config& config, Layout& layout) {
  layout.server_names = {"localhost",
                         layout.node_name,
                         "kubernetes",
                         "kubernetes.default",
                         "kubernetes.default.svc",
                         join({"kubernetes.default.svc.", config.cluster_domain})};
  layout.server_addresses.insert(
      layout.server_addresses.end(),
      {Ip4{0x7F000001}, layout.node_ip, layout.gateway(), layout.service_cidr.primary().nth(1)});
  if (layout.node_ip.is_ip6()) layout.server_addresses.push_back(loopback_address(true));
  for (const Ip& each : layout.external_ips)
    layout.server_addresses.push_back(each);
  if (!layout.bind_address.is_any()) layout.server_addresses.push_back(layout.bind_address);
  if (layout.api_vip) layout.server_addresses.push_back(*layout.api_vip);
  for (const std::string& extra : config.tls_san) {
    for (const std::string_view each : split(extra, ',')) {
      if (const auto ip = parse_ip(each.starts_with('[') ? host_of(each) : std::string(each)))
        layout.server_addresses.push_back(*ip);
      else
        layout.server_names.emplace_back(each);
    }
  }
  std::vector<Ip>& all = layout.server_addresses;
  sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
}

}  // namespace

Result<std::string> find_node_name(const Config& config, port::Disk& disk) {
  std::string name = config.node_name;
  if (name.empty())
    name = std::string(
        trim(TRY(disk.read_file("/proc/sys/kernel/hostname").with("cannot read the host name"))));
  name = lower_case(name);
  std::string problem = api::dns1123_subdomain_problem(name);
  if (problem.empty()) problem = api::label_value_problem(name);  // kubernetes.io/hostname
  if (!problem.empty())
    return fail(Code::kBadRequest, join({"node-name: \"", name, "\": ", problem}));
  return name;
}

Result<std::optional<Ip>> parse_api_vip(const Config& config) {
  if (config.api_vip.empty()) return std::optional<Ip>();
  const Ip vip = TRY(address("api-vip", config.api_vip));
  if (api::can_be_announced(vip)) return std::optional(vip);
  return fail(Code::kBadRequest,
              join({"api-vip: ", vip.text(), " is not a unicast address of a LAN"}));
}

Result<> replace_api_vip(const Config& config, Layout& layout) {
  if (layout.api_vip) std::erase(layout.server_addresses, *layout.api_vip);
  layout.api_vip = TRY(parse_api_vip(config));
  name_server(config, layout);
  return check_api_vip(layout);
}

Result<std::string> api_vip_url(const Config& config) {
  const std::optional<Ip> vip = TRY(parse_api_vip(config));
  return vip ? "https://" + host_and_port(vip->text(), std::to_string(config.port)) : std::string();
}

Result<Layout> make_layout(const Config& config,
                           port::Disk& disk,
                           port::Links& links,
                           const std::optional<Networks>& assigned) {
  Layout layout;
  layout.node_name = TRY(find_node_name(config, disk));
  TRY(check_labels(config.node_label));
  TRY(device_options(config));
  if (!config.kubelet_dir.empty() && !config.kubelet_dir.starts_with('/'))
    return fail(Code::kBadRequest, join({"kubelet-dir: invalid value \"", config.kubelet_dir,
                                         "\": use the absolute path of a directory"}));
  TRY(node::parse_thresholds(config.eviction_hard).with("eviction-hard"));
  TRY(node::parse_runtime_endpoint(config.container_runtime_endpoint));
  layout.port = static_cast<uint16_t>(config.port);
  layout.cluster_cidr = TRY(networks("cluster-cidr", config.cluster_cidr));
  layout.node_cidr = config.node_cidr.empty() ? first_part(layout.cluster_cidr)
                                              : TRY(networks("node-cidr", config.node_cidr));
  layout.service_cidr = TRY(networks("service-cidr", config.service_cidr));
  layout.cluster_dns = TRY(address("cluster-dns", config.cluster_dns));
  TRY(check_networks(layout));
  if (assigned) layout.node_cidr = *assigned;
  TRY(find_node_ip(config, disk, links, layout));
  TRY(read_bind_address(config, layout));
  layout.api_vip = TRY(parse_api_vip(config));
  TRY(check_api_vip(layout));
  layout.listen_addresses = {layout.bind_address};
  Ip reached_at = layout.node_ip;
  if (is_loopback(layout.bind_address)) {
    // Nobody outside may reach the API; pods still do, at their gateway.
    layout.listen_addresses.push_back(layout.gateway());
    reached_at = layout.gateway();
  } else if (!layout.bind_address.is_any()) {
    reached_at = layout.bind_address;
  }
  // Without an address, the node's Pods still reach the API at their gateway.
  layout.advertised =
      host_and_port((is_loopback(reached_at) ? layout.gateway() : reached_at).text(), layout.port);
  const Ip people = is_loopback(layout.bind_address) ? layout.bind_address : reached_at;
  layout.local_url = "https://" + host_and_port(people.text(), layout.port);
  TRY(read_external_addresses(config, layout));
  name_server(config, layout);
  return layout;
}

Result<> check_new_ranges(const Config& config,
                          const Layout& layout,
                          port::Disk& disk,
                          port::HostNetwork& host) {
  const bool is_new =
      !disk.stat(config.data_dir + "/store") && !disk.stat(config.data_dir + "/pki");
  if (!is_new) return {};
  if (config.join.empty() && layout.cluster_cidr.six &&
      layout.cluster_cidr.six == layout.node_cidr.six)
    LOG(kWarn,
        "daemon: cluster-cidr has room for only one node, since each takes a /64; for more, create "
        "the cluster with a /48, or add a Pod range");
  const port::NetworkState state = TRY(host.read_state());
  for (const auto& [option, networks] : {std::pair{"cluster-cidr", &layout.cluster_cidr},
                                         std::pair{"service-cidr", &layout.service_cidr}}) {
    for (const Cidr& range : ranges_of(*networks)) {
      const std::optional<node::Overlap> overlap = node::find_overlap(state, config.bridge, range);
      if (!overlap || !overlap->cuts_host_off) continue;
      return fail(
          Code::kBadRequest,
          join({option, ": ", range.text(), " overlaps ", overlap->text,
                "; choose other ranges, such as cluster-cidr ",
                layout.cluster_cidr.is_ip6_only()
                    ? "fd52::/48 and service-cidr fd53::/112"
                    : "172.20.0.0/16, service-cidr 172.21.0.0/16 and cluster-dns 172.21.0.10"}));
    }
  }
  return {};
}

Result<> check_data_directory(const std::string& path, port::Disk& disk) {
  TRY(disk.make_directories(path, 0700));
  const auto mounts = disk.read_file("/proc/self/mounts");
  if (!mounts) return {};
  std::string_view best;
  std::string_view type;
  for (const std::string_view line : split(*mounts, '\n')) {
    const auto fields = split(line, ' ');
    if (fields.size() < 3) continue;
    const std::string_view at = fields[1];
    const bool holds =
        path.starts_with(at) && (at == "/" || path.size() == at.size() || path[at.size()] == '/');
    if (holds && at.size() >= best.size()) {
      best = at;
      type = fields[2];
    }
  }
  if (type == "overlay") {
    return fail(Code::kBadRequest, join({"data-dir: ", path,
                                         " is on overlayfs, which cannot hold containers; "
                                         "mount a data partition there"}));
  }
  return {};
}

api::ListenerPorts listener_ports(const Config& config) {
  return {config.role == "server", config.port, config.vxlan_port, config.proxy_health_port};
}

}  // namespace coracle
