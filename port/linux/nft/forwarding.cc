// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/forwarding.h"

#include <algorithm>

#include <net/if.h>
#include <netinet/in.h>
// After netinet/in.h, whose types it would otherwise define again.
#include <linux/netfilter.h>

#include "base/bytes.h"
#include "port/linux/disk.h"
#include "port/linux/netlink/route.h"
#include "port/linux/netlink/sysctl.h"
#include "port/linux/nft/nft_expressions.h"

namespace coracle::port_linux {
namespace {

constexpr const char* kForwardTable = "coracle_forward";
constexpr NftChain kForwardGuard{"forward", "filter", NF_INET_FORWARD, -3};
constexpr const char* kHostRoutes4 = "ipv4/ip_forward";
constexpr const char* kHostRoutes6 = "ipv6/conf/all/forwarding";

std::string forwarding_switch(std::string_view link) {
  return join({"ipv4/conf/", link, "/forwarding"});
}

bool is_switch_on(const std::string& name) {
  const Result<std::string> value = read_sysctl(name);
  return value && *value != "0";
}

// A line "4" or "6" for each family that Coracle has turned on, and a line "link NAME" for each
// link that forwarded IPv4 before.
struct ForwardingState {
  static ForwardingState read(const std::string& path) {
    ForwardingState state;
    const Result<std::string> text = RealDisk().read_file(path, size_t{1} << 20);
    if (!text) return state;
    for (const std::string_view line : split(*text, '\n')) {
      if (line == "4" || line == "6") (line == "4" ? state.owns_ip4 : state.owns_ip6) = true;
      if (line.starts_with("link ")) state.routing_links.emplace_back(line.substr(5));
    }
    return state;
  }

  std::string text() const {
    std::string out = join({owns_ip4 ? "4\n" : "", owns_ip6 ? "6\n" : ""});
    for (const std::string& link : routing_links)
      out += join({"link ", link, "\n"});
    return out;
  }

  bool owns_ip4 = false;
  bool owns_ip6 = false;
  std::vector<std::string> routing_links;
};

// Setting ip_forward to 0 also clears the switches of all links.
void update_state(ForwardingState& state,
                  const port::ForwardingPlan& plan,
                  const std::vector<LinkRow>& links) {
  const bool host_routes = is_switch_on(kHostRoutes4);
  if (host_routes || !state.owns_ip4 || !is_switch_on(forwarding_switch("default"))) {
    state.routing_links.clear();
    for (const LinkRow& link : links) {
      if (!host_routes && is_switch_on(forwarding_switch(link.name)))
        state.routing_links.push_back(link.name);
    }
  }
  state.owns_ip4 = !host_routes;
  state.owns_ip6 =
      state.owns_ip6 || (plan.has_ip6 && read_sysctl(kHostRoutes6) && !is_switch_on(kHostRoutes6));
}

// Such as docker0: what it brings comes from this device itself.
bool is_container_bridge(const LinkRow& bridge, const std::vector<LinkRow>& links) {
  return bridge.kind == "bridge" && std::ranges::none_of(links, [&](const LinkRow& port) {
           return port.master == bridge.index &&
                  !(port.kind == "veth" && port.name.starts_with("veth"));
         });
}

}  // namespace

Result<> NftForwarding::write_table(const Family& family, const std::optional<Rules>& rules) {
  std::optional<Rules>& applied = applied_[&family == &kIpv6];
  if (has_applied_ && applied == rules && (!rules || session_.is_intact(family, kForwardTable)))
    return {};
  if (rules) {
    NftBatch batch(family, 0, kForwardTable);
    batch.replace_table();
    batch.add_chain(kForwardGuard);
    const auto rule = [&] { return NftRuleText(batch, kForwardGuard.name); };
    for (const std::string& link : rules->own) {
      batch.add_rule(rule().if_entering_by(link).accept().get());
      batch.add_rule(rule().if_leaving_by(link).accept().get());
    }
    batch.add_rule(rule().if_established().accept().get());
    batch.add_rule(rule().if_dnat().accept().get());
    for (const std::string& link : rules->open)
      batch.add_rule(rule().if_entering_by(link).accept().get());
    for (const std::string& link : rules->bridges)
      batch.add_rule(rule().if_entering_by(link).if_leaving_by(link).accept().get());
    batch.add_rule(rule().drop().get());
    TRY(session_.commit_whole_table(batch));
  } else if (Result<> deleted = session_.delete_table(family, kForwardTable); !deleted && applied) {
    return deleted;
  }
  applied = rules;
  return {};
}

// The record comes first and the switches last, so that no moment has a switch without its guard.
Result<port::ClosedLinks> NftForwarding::apply(const port::ForwardingPlan& plan) {
  TRY(session_.open());
  Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
  std::vector<LinkRow> links = TRY(list_links(netlink));
  const auto is_in = [](const std::vector<std::string>& names, const LinkRow& link) {
    return std::ranges::count(names, link.name) > 0;
  };
  Rules rules{plan.own_links, {}, {}};
  for (const LinkRow& link : links) {
    if (link.kind == "bridge" && !is_in(plan.own_links, link))
      (is_container_bridge(link, links) ? rules.open : rules.bridges).push_back(link.name);
  }
  std::erase_if(links, [&](const LinkRow& link) {
    return link.master != 0 || (link.flags & IFF_LOOPBACK) != 0 || is_in(plan.own_links, link);
  });
  ForwardingState state = ForwardingState::read(plan.state_file);
  const std::string before = state.text();
  update_state(state, plan, links);
  if (state.text() != before) TRY(RealDisk().replace_file(plan.state_file, state.text(), 0600));
  Rules rules4 = rules;
  rules4.open.insert(rules4.open.end(), state.routing_links.begin(), state.routing_links.end());
  TRY(write_table(kIpv4, state.owns_ip4 ? std::optional(rules4) : std::nullopt));
  TRY(write_table(kIpv6, state.owns_ip6 ? std::optional(rules) : std::nullopt));
  has_applied_ = true;
  if (state.owns_ip4) TRY(set_sysctl(forwarding_switch("default"), "1"));
  port::ClosedLinks closed;
  for (const LinkRow& link : links) {
    // A link may have gone meanwhile, or be too small for IPv4.
    if (state.owns_ip4) static_cast<void>(set_sysctl(forwarding_switch(link.name), "1"));
    if ((link.flags & IFF_UP) == 0) continue;
    if (state.owns_ip4 && !is_in(rules4.open, link)) closed.ip4.push_back(link.name);
    if (state.owns_ip6 && !is_in(rules.open, link)) closed.ip6.push_back(link.name);
  }
  return closed;
}

Result<> NftForwarding::restore(const std::string& state_file) {
  const ForwardingState state = ForwardingState::read(state_file);
  if (state.owns_ip4 && !is_switch_on(kHostRoutes4)) {
    TRY(set_sysctl(forwarding_switch("default"), "0"));
    Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
    for (const LinkRow& link : TRY(list_links(netlink))) {
      if (std::ranges::count(state.routing_links, link.name) == 0)
        static_cast<void>(set_sysctl(forwarding_switch(link.name), "0"));
    }
  }
  if (state.owns_ip6) TRY(set_sysctl(kHostRoutes6, "0"));
  TRY(session_.open());
  has_applied_ = false;
  TRY(write_table(kIpv4, std::nullopt));
  TRY(write_table(kIpv6, std::nullopt));
  return RealDisk().remove(state_file);
}

}  // namespace coracle::port_linux
