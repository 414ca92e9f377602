// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/pod_encryption.h"

#include <algorithm>
#include <set>

#include "base/bytes.h"
#include "base/log.h"
#include "network/node/links/network_reconciler.h"

namespace coracle::node {
namespace {

constexpr Duration kTimeToPublishKey = seconds(60);
constexpr uint32_t kEthernetMtu = 1500;

// Several sites may use the same private network, so a neighbour's address is only a first guess.
void add_endpoints(const PathInputs& inputs, const ClusterNode& node, MeshNode& peer) {
  const auto add = [&](const std::optional<Ip>& address) {
    const bool is_usable =
        address && !inputs.is_pod_address(*address) && !has_address(inputs.host, *address);
    if (is_usable) peer.endpoints.push_back({*address, peer.record.port});
    return is_usable;
  };
  const std::optional<Ip>& own = node.address(inputs.cluster.is_ip6_only());
  peer.is_beside = own && inputs.host.link_beside(*own) != nullptr && add(own);
  for (const Ip& address : node.external)
    add(address);
  // It follows a DNS name in `join`, so it is still right when that router's address has changed.
  if (node.is_relay() && inputs.forward && std::ranges::count(node.external, *inputs.forward) == 0)
    add(inputs.forward);
  if (!peer.is_beside && !node.is_behind_nat) add(own);
}

uint16_t wireguard_mtu(const PathInputs& inputs) {
  const uint32_t uplink = uplink_mtu(inputs.host, inputs.vxlan.self.address);
  const uint32_t mtu =
      std::clamp<uint32_t>(uplink != 0 ? uplink : kEthernetMtu,
                           smallest_mtu({}) + port::kWireGuardOverhead, UINT16_MAX) -
      port::kWireGuardOverhead;
  return static_cast<uint16_t>(inputs.vxlan.pod_mtu != 0 ? std::min(mtu, inputs.vxlan.pod_mtu)
                                                         : mtu);
}

}  // namespace

std::vector<MeshNode> mesh_peers(const PathInputs& inputs, const std::vector<ChosenPath>& paths) {
  std::vector<MeshNode> peers;
  std::set<std::string> taken;
  const auto take = [&](const ClusterNode& node) {
    const bool has_free_id = taken.insert(std::to_string(peer_id(node.pods))).second;
    return has_free_id && node.record &&
           taken.insert(std::string(node.record->public_key.data(), node.record->public_key.size()))
               .second;
  };
  take(inputs.self);
  bool has_relay = false;
  for (const ChosenPath& path : paths) {
    const ClusterNode& node = *path.node;
    if (!path.is_encrypted() || !node.record || !take(node)) continue;
    MeshNode peer{peer_id(node.pods), node.pods, *node.record, node.is_relay(), node.is_behind_nat};
    if (!inputs.self.pods.six) peer.pods.six.reset();
    if (path.kind == PathKind::kRelay) peer.first_relay = peer_id(inputs.relay->pods);
    has_relay = has_relay || &node == inputs.relay;
    add_endpoints(inputs, node, peer);
    peers.push_back(std::move(peer));
  }
  for (MeshNode& peer : peers) {
    if (!has_relay) peer.first_relay = kDirect;
  }
  return peers;
}

PodEncryption::PodEncryption(const WireGuardContext& context, WireGuardOptions options)
    : context_(context),
      options_(std::move(options)),
      obstacle_grace_(context.clock.timer(*this)) {}

port::JobQueue& PodEncryption::queue() {
  if (!queue_) queue_ = context_.queues.create("wireguard", port::Priority::kNormal);
  return *queue_;
}

Result<> PodEncryption::update(const PathInputs& inputs, const std::vector<ChosenPath>& paths) {
  // A node that knows no other has perhaps lost its cache, which is no order to stop encrypting.
  if (inputs.self.role == api::EncryptionRole::kNone)
    return is_off_ || (paths.empty() && !link_) ? Result<>() : turn_off(inputs.host);
  is_off_ = false;
  Result<> filtered =
      apply_filter(inputs, paths).with("cannot install the rules against clear text");
  if (std::string failure = filtered ? "" : filtered.error().message; failure != filter_failure_) {
    filter_failure_ = std::move(failure);
    context_.pods.on_network_status();
  }
  if (!link_) link_ = std::make_unique<WireGuardLink>(context_, options_, queue());
  link_->configure({peer_id(options_.pods),
                    options_.pods,
                    {.is_metered = options_.is_metered},
                    inputs.self.role == api::EncryptionRole::kRelay,
                    inputs.self.is_behind_nat},
                   mesh_peers(inputs, paths), wireguard_mtu(inputs));
  check_forwarding(inputs);
  note_obstacles(paths);
  return filtered;
}

Result<> PodEncryption::apply_filter(const PathInputs& inputs,
                                     const std::vector<ChosenPath>& paths) {
  port::EncryptionRules rules{wireguard_link_name(options_.bridge),
                              options_.bridge,
                              Ip4{peer_id(options_.pods)},
                              {inputs.pod_ranges.begin(), inputs.pod_ranges.end()},
                              options_.pods};
  for (const ChosenPath& path : paths) {
    for (const Cidr& range : ranges_of(path.node->pods)) {
      if (path.kind == PathKind::kRoute || path.kind == PathKind::kVxlan)
        rules.unencrypted.push_back(range);
      uint8_t& longest = rules.prefixes[range.is_ip6()];
      longest = std::max(longest, range.prefix);
    }
  }
  return context_.filter.apply(rules);
}

void PodEncryption::check_forwarding(const PathInputs& inputs) {
  Result<std::string> chain = std::string();
  for (const Cidr& range : inputs.pod_ranges) {
    if (inputs.self.role != api::EncryptionRole::kRelay || !chain || !chain->empty()) break;
    if (range.is_ip6() == inputs.cluster.is_ip6_only())
      chain = context_.host.find_forward_drop(range, wireguard_link_name(options_.bridge));
  }
  if (chain && std::exchange(dropping_chain_, *chain) != *chain) context_.pods.on_network_status();
  link_->allow_forwarding(dropping_chain_.empty());
}

// A node without a key reports that itself.
void PodEncryption::note_obstacles(const std::vector<ChosenPath>& paths) {
  const auto blocked = std::ranges::find_if(paths, [&](const ChosenPath& path) {
    const ClusterNode& node = *path.node;
    return path.kind == PathKind::kNone && node.role != api::EncryptionRole::kRevoked &&
           node.pods != Networks() && node.record;
  });
  std::string obstacle =
      blocked == paths.end()
          ? ""
          : join({"no path to node ", blocked->node->name, ": ", blocked->obstacle});
  if (obstacle == obstacle_) return;
  obstacle_ = std::move(obstacle);
  obstacle_grace_->arm(context_.clock.now() + (obstacle_.empty() ? Duration{} : kTimeToPublishKey));
}

Result<> PodEncryption::turn_off(const port::NetworkState& host) {
  std::string name = wireguard_link_name(options_.bridge);
  if (link_ || std::ranges::count(host.links, name, &port::LinkState::name) > 0) {
    link_.reset();
    filter_failure_.clear();
    context_.pods.on_network_status();
    queue().submit(port::make_job(
        port::IfCancelled::kRun,
        [&wireguard = context_.wireguard, link = std::move(name)] {
          return wireguard.remove(link);
        },
        [](const Result<>& removed) {
          if (!removed)
            LOG(kWarn, "node: cannot remove the WireGuard link",
                kv("error", removed.error().message));
        }));
  }
  TRY(context_.filter.remove());
  is_off_ = true;
  return {};
}

void PodEncryption::add_to(NetworkStatus& status) const {
  if (!link_) return;
  status.is_encrypted = true;
  if (!dropping_chain_.empty())
    add_warning(
        status, "ForwardingBlocked",
        join({"the firewall's chain \"", dropping_chain_, "\" drops what this node relays; ",
              forward_drop_remedy(wireguard_link_name(options_.bridge))}));
  if (const std::string& failure = filter_failure_.empty() ? link_->failure() : filter_failure_;
      !failure.empty())
    add_warning(status, "WireGuardFailed", "cannot set up WireGuard: " + failure);
  if (link_->mesh().reaches_no_relay())
    add_warning(status, "NoRelay",
                "no relay answers WireGuard; `coracle network check` names the ports to open");
  if (!obstacle_.empty() && !obstacle_grace_->armed())
    add_warning(status, "NoRouteToNode", obstacle_);
}

}  // namespace coracle::node
