// SPDX-License-Identifier: GPL-2.0-or-later
// Which virtual services one Service object, or a Pod with ports of its node, stands for. Pure:
// objects in, plain data out.
#pragma once

#include <span>
#include <vector>

#include "json/tree.h"
#include "port/packet_filter.h"

namespace coracle::proxy {

port::Transport transport_of(std::string_view protocol);
std::vector<Ip> cluster_ips(json::Node service_spec);  // one a family; none: it is headless

// `slices` are the EndpointSlices that carry the label kubernetes.io/service-name of this Service.
// It is served in the family of each of its cluster IPs, by the endpoints of that family alone.
// Ready endpoints serve; if none is ready, those that still serve while terminating do (KEP-1669).
// Headless and ExternalName Services give nothing, nor do those labelled for another proxy. A port
// without endpoints gives a service without backends. Traffic policies that say Local leave out
// what runs on other nodes than `here`, that of the outside not for clients that are `here`; else
// the endpoints' hints count, if all that are ready have them and any of them means `here`.
// A LoadBalancer whose status lists this node is also served at all other addresses of the node.
struct Place {
  std::string_view node;
  std::string_view zone;               // topology.kubernetes.io/zone of the node; empty: unknown
  std::span<const Ip> addresses = {};  // the node's InternalIPs
  std::string_view forwarded_server = {};      // see api::Client
  std::span<const Ip> current_addresses = {};  // what the InternalIPs are or are about to be
};
// Ports, addresses, source ranges and endpoints multiply, so planning is metered: what does not fit
// into `budget` (null: no limit) is left out. The unit is one element of a kernel map.
struct RuleBudget {
  uint64_t limit = UINT64_MAX;
  uint64_t used = 0;
  bool is_exceeded = false;

  bool take(uint64_t cost) {
    is_exceeded = is_exceeded || cost > limit - used;
    if (!is_exceeded) used += cost;
    return !is_exceeded;
  }
};
std::vector<port::VirtualService> plan_service(json::Node service,
                                               const std::vector<json::Node>& slices,
                                               const Place& here,
                                               RuleBudget* budget = nullptr);

// The ports of the node that lead to a Pod (hostPort), while it has an address, in the families of
// its addresses. Its containers see who asks. Without `addresses`, those of its status count.
std::vector<port::VirtualService> plan_host_ports(json::Node pod, std::vector<Ip> addresses = {});

}  // namespace coracle::proxy
