// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/links/network_reconciler.h"

#include <algorithm>

#include "api/network/service_ranges.h"
#include "api/pod_cidrs.h"
#include "base/bytes.h"
#include "base/log.h"
#include "network/api/added_pod_ranges.h"
#include "network/api/addresses.h"
#include "network/api/overlap.h"
#include "network/node/links/foreign_configuration.h"
#include "network/node/links/peer_tunnel.h"

namespace coracle::node {

namespace {

constexpr Duration kRepairAgain = seconds(5);
constexpr Duration kSandboxAgain = seconds(1);
constexpr uint32_t kMtuMin4 = 576;
constexpr uint32_t kMtuMin6 = 1280;  // below it, the kernel turns IPv6 off on a link
constexpr uint32_t kMtuMax = 65'535;

const port::LinkState* link_named(const port::NetworkState& state, std::string_view name) {
  const auto found = std::ranges::find(state.links, name, &port::LinkState::name);
  return found == state.links.end() ? nullptr : &*found;
}

bool has_route(const port::NetworkState& state, const Cidr& to, std::string_view link) {
  return std::ranges::any_of(state.routes, [&](const port::RouteState& route) {
    return route.destination == to && route.link == link && !route.gateway;
  });
}

void report_foreign(const port::NetworkState& state,
                    const NetworkOptions& options,
                    NetworkStatus& status) {
  std::vector<Cidr> own;
  for (const Networks* networks :
       {&options.node_cidr, &options.cluster_cidr, &options.service_cidr}) {
    for (const Cidr& range : ranges_of(*networks))
      own.push_back(range);
  }
  const std::string found = find_foreign_configuration(state, options.bridge, own);
  if (!found.empty())
    add_warning(status, "ForeignConfiguration", join({found, "; ", kForeignConfigurationRemedy}));
  for (const Cidr& gateway : bridge_addresses(options.node_cidr)) {
    const std::string conflict = find_pod_range_conflict(state, options.bridge, gateway);
    if (!conflict.empty())
      add_warning(status, "RangeOverlap", join({conflict, " lies in this node's Pod range"}));
  }
}

}  // namespace

uint32_t uplink_mtu(const port::NetworkState& state, const Ip& node_ip) {
  const port::RouteState* way_out = nullptr;
  for (const port::RouteState& route : state.routes) {
    const bool is_default =
        route.destination.prefix == 0 && route.destination.is_ip6() == node_ip.is_ip6();
    if (is_default && (way_out == nullptr || route.metric < way_out->metric)) way_out = &route;
  }
  uint32_t mtu = 0;
  for (const port::LinkState& link : state.links) {
    const bool is_uplink = (way_out != nullptr && way_out->link == link.name) ||
                           std::ranges::count(link.addresses, node_ip, &Cidr::address) > 0;
    if (is_uplink && !link.is_loopback && (mtu == 0 || link.mtu < mtu)) mtu = link.mtu;
  }
  return mtu;
}

uint32_t smallest_mtu(const Networks& pods) {
  return pods.six ? kMtuMin6 : kMtuMin4;
}

std::string forward_drop_remedy(const std::string& bridge) {
  return join({"accept forwarded packets from and to the interface ", bridge, " in that chain"});
}

void add_warning(NetworkStatus& status, std::string_view reason, std::string_view message) {
  if (status.reason.empty()) status.reason = reason;
  if (status.message.find(message) != std::string::npos) return;
  status.message += join({status.message.empty() ? "" : ". ", message});
}

NetworkReconciler::NetworkReconciler(const NetworkPorts& ports,
                                     NetworkOptions options,
                                     Callback<> on_reconciled)
    : ports_(ports),
      options_(std::move(options)),
      on_reconciled_(std::move(on_reconciled)),
      retry_(ports.clock.timer(*this)) {}

void NetworkReconciler::follow_service_ranges(api::Client& client) {
  client_ = &client;
  subscription_ += client.subscribe({this, &NetworkReconciler::on_change});
  retry_->arm(ports_.clock.now());
}

void NetworkReconciler::on_change(const api::Change& change) {
  if (&change.after->kind() == &api::kServiceCIDR) retry_->arm(ports_.clock.now());
}

Result<> NetworkReconciler::reconcile() {
  retry_->disarm();
  NetworkStatus status;
  Result<> repaired = repair(status);
  if (!repaired) {
    status.failure = repaired.error().message;
    retry_->arm(ports_.clock.now() + kRepairAgain);
  }
  if (status.failure != status_.failure && !status.failure.empty())
    LOG(kError, "node: the Pod network is down", kv("error", status.failure));
  if (status.message != status_.message && !status.message.empty())
    LOG(kWarn, "node: the Pod network is degraded", kv("error", status.message));
  status_ = std::move(status);
  on_reconciled_();
  return repaired;
}

Result<> NetworkReconciler::repair(NetworkStatus& status) {
  const port::NetworkState before = TRY(ports_.host.read_state());
  host_addresses_ = node::host_addresses(before, options_.bridge);
  check_host(before, status);
  for (const Cidr& part : ranges_of(options_.node_cidr)) {
    const std::optional<Overlap> overlap = find_overlap(before, options_.bridge, part);
    if (!overlap || !overlap->cuts_host_off) continue;
    status.failure =
        join({"this node's Pod range ", part.text(), " overlaps ", overlap->text,
              "; renumber that network, or keep it out of cluster-cidr and coracle.io/pod-cidrs"});
    return withdraw(before);
  }
  TRY(repair_bridge(before).with("cannot set up the bridge"));
  const port::NetworkState state = TRY(ports_.host.read_state());
  repair_pods(state, status);
  report_foreign(state, options_, status);
  TRY(repair_routes(state, status));
  return client_ == nullptr ? Result<>() : repair_added_routes(state, status);
}

// The host's network came after ours: it wins.
Result<> NetworkReconciler::withdraw(const port::NetworkState& state) {
  for (const Cidr& range : ranges_of(options_.service_cidr))
    TRY(ports_.links.remove_route(range));
  for (const Cidr& range : ranges_of(options_.node_cidr))
    TRY(ports_.links.remove_route(range));
  const port::LinkState* bridge = link_named(state, options_.bridge);
  for (const Cidr& address : bridge_addresses(options_.node_cidr)) {
    if (bridge != nullptr && std::ranges::count(bridge->addresses, address) > 0)
      TRY(ports_.host.remove_address(options_.bridge, address));
  }
  return {};
}

// Those of the provisional range, of a range that another node has now, and of one that was removed
// from the cluster. The last kind is known only by its form, when the bridge gets its new gateway.
Result<> NetworkReconciler::remove_former_gateways(const port::LinkState& bridge) {
  const std::vector<Cidr> provisional =
      bridge_addresses({kProvisionalPodRange, kProvisionalPodRange6});
  const bool is_renumbered =
      std::ranges::count(bridge.addresses, bridge_addresses(options_.node_cidr).front()) == 0;
  for (const Cidr& address : bridge.addresses) {
    const bool is_gateway =
        address.address == address.nth(1) && !is_link_local(address.address) &&
        address.prefix == (address.is_ip6() ? api::kNodePrefix6 : api::kNodePrefix);
    const bool was_ours = (is_renumbered && is_gateway) ||
                          std::ranges::count(provisional, address) > 0 ||
                          api::is_within(pod_ranges(), address.address);
    if (was_ours && !options_.node_cidr.around(address.address))
      TRY(ports_.host.remove_address(options_.bridge, address));
  }
  return {};
}

// The MTU is set even after an error, which an MTU that is too small for IPv6 may have caused.
Result<> NetworkReconciler::repair_bridge(const port::NetworkState& state) {
  Result<> made = ports_.links.ensure_bridge(options_.bridge, bridge_addresses(options_.node_cidr));
  const port::LinkState* bridge = link_named(state, options_.bridge);
  if (!made && (bridge == nullptr || made.error().code == Code::kConflict)) return made;
  if (made && bridge != nullptr) TRY(remove_former_gateways(*bridge));
  uint32_t mtu = options_.mtu != 0 ? options_.mtu : uplink_mtu(state, options_.node_ip);
  if (mtu == 0 && bridge == nullptr) return made;
  if (mtu == 0) mtu = bridge->mtu;
  for (const std::string& name :
       {tunnel_link_name(options_.bridge), wireguard_link_name(options_.bridge)}) {
    const port::LinkState* tunnel = link_named(state, name);
    if (tunnel != nullptr && options_.mtu == 0) mtu = std::min(mtu, tunnel->mtu);
  }
  mtu = std::clamp(mtu, smallest_mtu(options_.node_cidr), kMtuMax);
  if (bridge == nullptr || bridge->mtu != mtu) TRY(ports_.host.set_mtu(options_.bridge, mtu));
  return made;
}

// Without a route, a node that has no default route could not reach Service addresses.
Result<> NetworkReconciler::repair_routes(const port::NetworkState& state, NetworkStatus& status) {
  for (const Networks* networks : {&options_.node_cidr, &options_.service_cidr}) {
    for (const Cidr& range : ranges_of(*networks)) {
      const std::optional<Overlap> overlap = find_overlap(state, options_.bridge, range);
      if (overlap && overlap->cuts_host_off) {
        TRY(ports_.links.remove_route(range));
        continue;
      }
      if (has_route(state, range, options_.bridge)) continue;
      Result<> made = ports_.links.ensure_route(range, options_.bridge);
      if (!made && made.error().code != Code::kConflict) return made;
      if (!made) add_warning(status, "RangeOverlap", made.error().message);
    }
  }
  return {};
}

// An added range that overlaps a network of the host gets no route, so that network stays whole.
Result<> NetworkReconciler::repair_added_routes(const port::NetworkState& state,
                                                NetworkStatus& status) {
  std::vector<Cidr> wanted;
  for (const Networks* networks : {&options_.node_cidr, &options_.service_cidr}) {
    for (const Cidr& range : ranges_of(*networks))
      wanted.emplace_back(range.network(), range.prefix);
  }
  for (const Cidr& range : api::added_service_ranges(client_->state())) {
    if (!options_.node_cidr.of_family(range.is_ip6())) continue;
    if (const std::optional<Overlap> overlap = find_overlap(state, options_.bridge, range)) {
      add_warning(status, "RangeOverlap",
                  join({"ServiceCIDR ", range.text(), " overlaps ", overlap->text}));
      continue;
    }
    wanted.push_back(range);
    if (has_route(state, range, options_.bridge)) continue;
    if (const Result<> made = ports_.links.ensure_route(range, options_.bridge); !made)
      add_warning(status, "RangeOverlap", made.error().message);
  }
  for (const port::RouteState& route : state.routes) {
    const bool is_range = route.is_ours && route.link == options_.bridge && !route.gateway;
    if (is_range && std::ranges::count(wanted, route.destination) == 0)
      TRY(ports_.links.remove_route(route.destination));
  }
  return {};
}

void NetworkReconciler::repair_pods(const port::NetworkState& state, NetworkStatus& status) {
  const port::LinkState* bridge = link_named(state, options_.bridge);
  if (pods_ == nullptr || bridge == nullptr) return;
  for (const NetworkedPod& pod : pods_->networked_pods()) {
    const port::LinkState* link = link_named(state, pod.link.host_name);
    const bool is_right = link != nullptr && link->is_up && link->master == bridge->name &&
                          link->has_hairpin && link->mtu == bridge->mtu;
    if (!pod.is_running || is_right) continue;
    if (pod.link.network_namespace.empty()) {  // it is being adopted, or is ending
      retry_->arm(ports_.clock.now() + kSandboxAgain);
      continue;
    }
    const Result<> connected = ports_.links.connect_pod(pod.link);
    if (connected) continue;
    add_warning(status, "PodLinkDown",
                join({"cannot reconnect a Pod: ", connected.error().message}));
    retry_->arm(ports_.clock.now() + kRepairAgain);
  }
}

std::vector<Cidr> NetworkReconciler::pod_ranges() const {
  return client_ == nullptr ? ranges_of(options_.cluster_cidr)
                            : api::all_pod_ranges(client_->state(), options_.cluster_cidr);
}

void NetworkReconciler::check_host(const port::NetworkState& state, NetworkStatus& status) {
  for (const Cidr& pods : pod_ranges()) {
    const Result<std::string> chain = ports_.host.find_forward_drop(pods, options_.bridge);
    if (!chain) retry_->arm(ports_.clock.now() + kRepairAgain);
    if (!chain || chain->empty()) continue;
    add_warning(status, "ForwardingBlocked",
                join({"the firewall's chain \"", *chain, "\" drops the traffic of Pods; ",
                      forward_drop_remedy(options_.bridge)}));
  }
  const auto check_overlap = [&](std::string_view name, const Cidr& range) {
    if (const std::optional<Overlap> overlap = find_overlap(state, options_.bridge, range))
      add_warning(status, "RangeOverlap", join({name, range.text(), " overlaps ", overlap->text}));
  };
  for (const Cidr& range : pod_ranges())
    check_overlap(options_.cluster_cidr.around(range.address) ? "cluster-cidr " : "the Pod range ",
                  range);
  for (const Cidr& range : ranges_of(options_.service_cidr))
    check_overlap("service-cidr ", range);
}

}  // namespace coracle::node
