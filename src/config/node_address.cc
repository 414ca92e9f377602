// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/node_address.h"

#include <algorithm>
#include <tuple>

#include "api/skim.h"
#include "base/bytes.h"
#include "base/log.h"
#include "config/modem.h"
#include "network/api/links.h"
#include "port/save.h"

namespace coracle {

namespace {

// How long an address may be gone before one of another link replaces it.
constexpr Duration kAddressGrace = seconds(10);
constexpr uint8_t kRoutePrefixMin = 8;  // a VPN replaces the default route by two of length 1
constexpr std::string_view kContainerLinks[] = {"docker", "podman", "virbr",  "lxcbr",
                                                "lxdbr",  "cni",    "flannel"};

enum class Reach : uint8_t { kNone, kByDefaultRoute, kByRoute, kOnLink };

bool has_prefix(std::string_view name, std::span<const std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [name](auto prefix) { return name.starts_with(prefix); });
}

// Docker calls its bridges "br-" and twelve digits; OpenWrt's "br-lan" is a real network.
bool is_container_link(std::string_view name) {
  return has_prefix(name, kContainerLinks) || (name.starts_with("br-") && name.size() == 15);
}

// A carrier's network is wide, and says nothing about who is a neighbour.
Reach reach_of(const port::HostAddress& own, bool is_modem, const Ip& peer) {
  if (peer.is_ip6() != own.address.is_ip6()) return Reach::kNone;
  if (peer == own.address.address || is_container_link(own.link)) return Reach::kNone;
  if (own.address.contains(peer) && !is_modem) return Reach::kOnLink;
  const bool is_routed = std::ranges::any_of(own.routes, [&](const Cidr& route) {
    return route.prefix >= kRoutePrefixMin && route.contains(peer);
  });
  if (is_routed) return Reach::kByRoute;
  return own.has_default_route ? Reach::kByDefaultRoute : Reach::kNone;
}

bool is_eligible(const Config& config, const port::HostAddress& each) {
  if (is_loopback(each.address.address)) return false;
  if (!config.node_interface.empty()) return each.link == config.node_interface;
  return each.link != config.bridge && each.link != "lo" &&
         !node::has_any_prefix(each.link, node::pod_link_prefixes(config.bridge));
}

bool is_candidate(const Config& config, const port::HostAddress& each) {
  return each.address.is_ip6() == is_ip6_only(config) && is_eligible(config, each);
}

std::string address_path(const Config& config) {
  return config.data_dir + "/node-address";
}

std::string address_line(const port::HostAddress& each) {
  return join({each.link, " ", each.address.address.text(), "\n"});
}

std::string remembered_line(const Config& config, port::Disk& disk) {
  const Result<std::string> text = disk.read_file(address_path(config), 64);
  return text ? *text : std::string();
}

// Names are not looked up.
std::vector<Ip> join_ips(const Config& config) {
  std::vector<Ip> all;
  for (std::string_view server : split(config.join, ',')) {
    server = trim(server);
    if (server.starts_with("https://")) server.remove_prefix(8);
    if (const std::optional<Ip> peer = parse_ip(host_of(server.substr(0, server.find('/')))))
      all.push_back(*peer);
  }
  return all;
}

// The best way to a server of --join.
Reach reach_of_join(const Config& config, const port::HostAddress& own, bool is_modem) {
  Reach best = Reach::kNone;
  for (const Ip& peer : join_ips(config))
    best = std::max(best, reach_of(own, is_modem, peer));
  return best;
}

bool is_unique_local(const Ip& address) {
  return Cidr(Ip(Ip::Bytes{0xfc}), 7).contains(address);
}

// Of two IPv6 addresses with the same rank, whose order in the kernel changes from boot to boot. A
// unique local one outlasts the provider's prefix, but does not reach a server's global address.
bool is_better_ip6(const Config& config, const Ip& a, const Ip& b) {
  if (is_unique_local(a) == is_unique_local(b)) return a < b;
  return is_unique_local(a) ==
         (config.join.empty() || std::ranges::any_of(join_ips(config), is_unique_local));
}

AddressRank rank_of(const Config& config,
                    std::string_view remembered,
                    const port::HostAddress& own,
                    bool is_modem) {
  const Reach reach = reach_of_join(config, own, is_modem);
  if (remembered == address_line(own)) return AddressRank::kRemembered;
  if (reach == Reach::kOnLink) return AddressRank::kBesideJoin;
  if (is_link_local(own.address.address)) return AddressRank::kPrivate;
  if (remembered.starts_with(own.link + " ")) return AddressRank::kRememberedLink;
  if (reach == Reach::kByRoute) return AddressRank::kRoutedToJoin;
  if (reach == Reach::kByDefaultRoute) return AddressRank::kDefaultRoute;
  if (is_modem) return AddressRank::kModem;
  if (own.has_default_route) return AddressRank::kDefaultRoute;
  return is_container_link(own.link) ? AddressRank::kPrivate : AddressRank::kOrdinary;
}

std::string_view addresses_text(const api::Object& node) {
  return api::skim_value(node.text(), {"status", "addresses"});
}

NodeAddress best_address(const Config& config,
                         port::Disk& disk,
                         std::string_view remembered,
                         const std::vector<port::HostAddress>& addresses) {
  NodeAddress best;
  best.address = loopback_address(is_ip6_only(config));
  for (const port::HostAddress& each : addresses) {
    if (!is_candidate(config, each)) continue;
    const AddressRank rank = rank_of(config, remembered, each, is_modem_link(disk, each.link));
    const bool wins_tie = rank == best.rank && each.address.is_ip6() &&
                          is_better_ip6(config, each.address.address, best.address);
    if (rank > best.rank || wins_tie) best = {each.address.address, each.link, rank};
  }
  return best;
}

}  // namespace

NodeAddress choose_node_address(const Config& config,
                                port::Disk& disk,
                                const std::vector<port::HostAddress>& addresses) {
  return best_address(config, disk, remembered_line(config, disk), addresses);
}

bool has_only_ip6(const Config& config, port::Disk& disk, port::Links& links) {
  const Result<std::vector<port::HostAddress>> addresses = links.addresses();
  if (!addresses) return false;
  bool has[2] = {};  // IPv4, IPv6
  for (const port::HostAddress& each : *addresses) {
    if (is_eligible(config, each) &&
        rank_of(config, {}, each, is_modem_link(disk, each.link)) > AddressRank::kPrivate)
      has[each.address.is_ip6()] = true;
  }
  return has[1] && !has[0];
}

AddressWatch::AddressWatch(const Context& context,
                           std::string node_name,
                           NodeAddress current,
                           Callback<> on_change)
    : context_(context),
      on_change_(std::move(on_change)),
      node_name_(std::move(node_name)),
      current_(std::move(current)),
      remembered_(remembered_line(context.config, context.disk)),
      timer_(context.clock.timer(*this)) {}

void AddressWatch::observe(const api::Change& change) {
  if (&change.after->kind() != &api::kNode || change.after->name() == node_name_) return;
  const std::string_view before = change.before ? addresses_text(*change.before) : "";
  const bool is_deleted = change.type == api::ChangeType::kDeleted;
  if (!is_deleted && before == addresses_text(*change.after)) return;
  if (!before.empty()) peers_.clear();
  if (is_deleted) return;
  if (!peers_.empty()) add_peer(*change.after);
  timer_->arm(context_.clock.now());
}

void AddressWatch::add_peer(const api::Object& node) {
  json::Tree tree;
  const Result<json::Node> addresses = tree.parse(addresses_text(node));
  if (!addresses || node.name() == node_name_) return;
  for (const json::Node each : *addresses) {
    const std::optional<Ip> address = parse_ip(each["address"].string());
    if (address && !is_loopback(*address) && each["type"].string() == "InternalIP")
      peers_.push_back({*address, node.name() < node_name_});
  }
}

void AddressWatch::check() {
  const Config& config = context_.config;
  if (!config.node_ip.empty()) return;
  const Mono now = context_.clock.now();
  const Result<std::vector<port::HostAddress>> all = context_.links.addresses();
  if (!all) return timer_->arm(now + seconds(1));
  const bool is_overdue = deadline_ && now >= *deadline_;
  bool waits = !follow_peers(*all, is_overdue);
  const NodeAddress best = best_address(config, context_.disk, remembered_, *all);
  std::vector<port::HostAddress> own = *all;
  std::erase_if(own, [&](const auto& each) { return each.address.address != current_.address; });
  AddressRank held = best_address(config, context_.disk, remembered_, own).rank;
  const bool is_lost = held == AddressRank::kNone && current_.rank != AddressRank::kNone;
  // A default route that fails over to another uplink does not move the node.
  if (current_.rank == AddressRank::kDefaultRoute) held = std::max(held, current_.rank);
  const bool is_replaced = best.link == current_.link || best.rank > AddressRank::kDefaultRoute;
  if (best.address != current_.address &&
      (is_lost ? is_replaced || is_overdue : best.rank > held)) {
    LOG(kInfo, "daemon: the node IP address changed; restarting",
        kv("from", current_.address.text()), kv("to", best.address.text()));
    timer_->disarm();
    return on_change_();
  }
  waits = waits || is_lost;
  if (!waits) deadline_.reset();
  if (waits && (!deadline_ || is_overdue)) deadline_ = now + kAddressGrace;
  if (deadline_) timer_->arm(*deadline_);
}

// Remembers the address that reaches the other nodes best. False: that has to wait. Of two nodes
// that share two networks, the later one by name moves first, or they would swap forever.
bool AddressWatch::follow_peers(const std::vector<port::HostAddress>& addresses, bool is_overdue) {
  const Config& config = context_.config;
  if (peers_.empty())
    api::for_each(context_.state, api::kNode, {},
                  [this](const api::ObjectRef& node) { add_peer(*node); });
  const port::HostAddress* best = nullptr;
  std::tuple<Reach, bool, bool> best_score{};  // how, whether it is ours now, of an earlier peer
  for (const port::HostAddress& each : addresses) {
    if (!is_candidate(config, each)) continue;
    const bool is_modem = is_modem_link(context_.disk, each.link);
    for (const Peer& peer : peers_) {
      const Reach reach = reach_of(each, is_modem, peer.address);
      // The default route is also what remains while the peers' link is down.
      if (reach == Reach::kNone || (reach == Reach::kByDefaultRoute && !remembered_.empty()))
        continue;
      const std::tuple score{reach, each.address.address == current_.address, peer.is_earlier};
      if (score <= best_score) continue;
      best = &each;
      best_score = score;
    }
  }
  if (best == nullptr || address_line(*best) == remembered_) return true;
  const auto [reach, is_current, is_earlier] = best_score;
  if (!is_current && !is_earlier && !is_overdue) return false;
  if (!saving_.is_pending()) remember(address_line(*best));
  return true;
}

// The choice changes only when the file has changed, because the next start must choose the same.
void AddressWatch::remember(const std::string& line) {
  const Config& config = context_.config;
  const auto on_saved = [this, line](const Result<>& saved) {
    if (!saved) {
      LOG(kWarn, "daemon: cannot save the node's address", kv("error", saved.error().message));
      return;
    }
    remembered_ = line;
    timer_->arm(context_.clock.now());
  };
  context_.job_queue.submit(
      saving_,
      port::make_save_job(context_.disk, {config.data_dir, {{address_path(config), line, 0644}}},
                          on_saved));
}

}  // namespace coracle
