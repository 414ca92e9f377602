// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/cli/network_diagnosis.h"

#include "base/bytes.h"

namespace coracle::cli {
namespace {

std::string open_port_advice(json::Node node) {
  return join(
      {"open UDP port ", std::to_string(node["port"].integer()), " on ", node["name"].string()});
}

std::string no_handshake(json::Node node) {
  std::string tried;
  for (const json::Node each : node["endpoints"])
    tried += join({tried.empty() ? " at " : " or ", each.string()});
  return join({"WireGuard does not answer", tried, ": ", open_port_advice(node),
               " and on the way there; behind NAT, forward that port and set its node-external-ip. "
               "If it is open, run `coracle status` on both nodes: one that is revoked or reaches "
               "no server has outdated keys"});
}

std::string diagnose_wireguard(json::Node report, json::Node node, std::string_view may_be_off) {
  if (report["wireguardFailed"].boolean()) return "WireGuard has failed on this node";
  if (node["handshake"].boolean())
    return join(
        {"WireGuard answers, but the packets in it are dropped: let both hosts' firewalls accept "
         "all from ",
         report["wireguardLink"].string()});
  if (!node["behindNAT"].boolean()) return join({may_be_off, no_handshake(node)});
  if (report["isRelay"].boolean())
    return join({may_be_off, "it cannot reach this node from behind its NAT: open UDP port ",
                 std::to_string(report["wireguardPort"].integer()),
                 " here. A metered agent without Pods is silent"});
  json::Node relay;
  for (const json::Node each : report["nodes"]) {
    if (each["isRelay"].boolean() && !relay["handshake"].boolean()) relay = each;
  }
  if (!relay) return "it is behind NAT, and no node is a relay";
  if (!relay["handshake"].boolean())
    return "it is behind NAT, and this node reaches no relay: " + open_port_advice(relay);
  return join({may_be_off, "no relay reaches it: let it send to UDP port ",
               std::to_string(relay["port"].integer()), " of ", relay["name"].string(),
               ", whose firewall must forward within ", report["wireguardLink"].string()});
}

}  // namespace

std::string diagnose_path(json::Node report, json::Node node, const PathMeasurement& measured) {
  const std::string_view path = node["path"].string();
  const bool is_encrypted = path == "wireguard" || path == "relay";
  if (node["problem"]) return std::string(node["problem"].string());
  if (measured.reaches_pods && measured.loses_second_family)
    return "IPv6 does not pass: check both nodes' IPv6 addresses and firewalls";
  // A relay applies the MTU of its second hop by itself.
  if (measured.reaches_pods && (measured.mtu >= node["routeMtu"].integer() || path == "relay"))
    return {};
  if (measured.reaches_pods)
    return join({"packets of ", std::to_string(node["routeMtu"].integer()),
                 " bytes are lost: set pod-mtu to ", std::to_string(measured.mtu),
                 " on both nodes"});
  if (!node["address"] || !report["hasAddress"].boolean())
    return join(
        {node["address"] ? "this node" : "it", " has no address of the cluster's IP family"});
  const std::string_view may_be_off = measured.reaches_host ? "" : "it is off, or ";
  if (is_encrypted) return diagnose_wireguard(report, node, may_be_off);
  if (report["behindNAT"].boolean() || node["behindNAT"].boolean())
    return "only WireGuard crosses NAT: set pod-encryption to wireguard";
  if (path == "vxlan")
    return join({may_be_off, "VXLAN is dropped: ", open_port_advice(node), " and on this node"});
  return join({may_be_off,
               "a firewall or the network drops packets with Pod addresses: allow cluster-cidr, or "
               "set pod-encryption to wireguard"});
}

std::string advise_on_path(json::Node node) {
  if (node["path"].string() != "relay" || node["behindNAT"].boolean()) return {};
  return no_handshake(node);
}

}  // namespace coracle::cli
