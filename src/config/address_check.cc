// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/address_check.h"

#include "base/log.h"

namespace coracle {

AddressCheck::AddressCheck(port::Clock& clock,
                           port::Links& links,
                           const Config& config,
                           const Layout& layout)
    : links_(links),
      config_(config),
      layout_(layout),
      timer_(clock.timer(*this)) {
  timer_->arm(clock.now() + kDelay);
}

void AddressCheck::on_alarm(port::Timer&) {
  const Result<std::vector<port::HostAddress>> addresses = links_.addresses();
  if (!addresses) return;
  bool lacks_ip = !config_.node_ip.empty() && !is_loopback(layout_.node_ip);
  bool lacks_interface = !config_.node_interface.empty();
  bool lacks_vip_network = layout_.api_vip.has_value();
  bool has_uplink = false;
  for (const port::HostAddress& own : *addresses) {
    has_uplink = has_uplink || own.has_default_route;
    if (own.address.is_ip6() != layout_.node_ip.is_ip6()) continue;
    if (own.address.address == layout_.node_ip) lacks_ip = false;
    if (own.link == config_.node_interface) lacks_interface = false;
    if (layout_.api_vip && own.address.contains(*layout_.api_vip)) lacks_vip_network = false;
  }
  if (has_uplink && is_loopback(layout_.node_ip) && config_.node_ip.empty() && !lacks_interface)
    LOG(kWarn,
        "daemon: other nodes cannot reach this one, which has no address of the cluster's family",
        kv("family", ip_family(layout_.node_ip.text())));
  if (lacks_ip)
    LOG(kWarn, "daemon: no interface has the address of node-ip; compare it with `ip address`",
        kv("address", layout_.node_ip.text()));
  if (lacks_interface)
    LOG(kWarn, "daemon: node-interface is missing, down or without an address",
        kv("family", ip_family(layout_.node_ip.text())), kv("interface", config_.node_interface));
  if (lacks_vip_network)
    LOG(kWarn, "daemon: api-vip is in no network of this server, which therefore cannot hold it",
        kv("address", layout_.api_vip->text()));
}

}  // namespace coracle
