// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/path_report.h"

#include <algorithm>

namespace coracle::node {
namespace {

constexpr const char* kPathNames[] = {"none", "direct", "vxlan", "wireguard", "relay"};

void report_wireguard(const Mesh& mesh,
                      const PeerPath& path,
                      const std::vector<ChosenPath>& all,
                      json::Node out) {
  out.set("path", path.relay() == kDirect ? "wireguard" : "relay");
  out.set("port", path.node().record.port);
  out.set("routeMtu", mesh.route_mtu(path, false));
  out.set("isRelay", path.node().is_relay);
  out.set("handshake", path.is_heard());
  out.set("settled", path.is_settled());
  const json::Node endpoints = out.array("endpoints");
  for (const port::UdpAddress& each : path.node().endpoints)
    endpoints.append(each.text());
  for (const ChosenPath& each : all) {
    if (each.is_encrypted() && each.node->is_relay() && peer_id(each.node->pods) == path.relay())
      out.set("relay", each.node->name);
  }
}

}  // namespace

void report_paths(const PathInputs& inputs,
                  const std::vector<ChosenPath>& paths,
                  const Mesh* mesh,
                  json::Node nodes) {
  const auto bridge =
      std::ranges::find(inputs.host.links, inputs.vxlan.bridge, &port::LinkState::name);
  for (const ChosenPath& path : paths) {
    const ClusterNode& node = *path.node;
    const json::Node out = nodes.append_object();
    out.set("name", node.name);
    out.set("path", kPathNames[static_cast<size_t>(path.kind)]);
    out.set("behindNAT", node.is_behind_nat);
    if (const auto& address = node.address(inputs.cluster.is_ip6_only()))
      out.set("address", address->text());
    if (!path.obstacle.empty()) out.set("problem", path.obstacle);
    if (path.kind == PathKind::kVxlan) out.set("port", inputs.vxlan.port);
    if (bridge != inputs.host.links.end()) out.set("routeMtu", int64_t{bridge->mtu});
    const json::Node gateways = out.array("gateways");
    for (const Cidr& range : ranges_of(node.pods)) {
      if (inputs.self.pods.of_family(range.is_ip6())) gateways.append(range.nth(1).text());
    }
    const PeerPath* const encrypted =
        mesh != nullptr && path.is_encrypted() ? mesh->path(peer_id(node.pods)) : nullptr;
    if (encrypted != nullptr) report_wireguard(*mesh, *encrypted, paths, out);
  }
}

}  // namespace coracle::node
