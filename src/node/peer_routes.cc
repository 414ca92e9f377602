// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/peer_routes.h"

#include <algorithm>

#include "api/pod_cidrs.h"
#include "base/bytes.h"
#include "base/log.h"

namespace coracle::node {

namespace {

// A node tells itself where its pods are: one that lies may not draw other traffic to it.
std::map<Cidr, Ip> routes_to(const api::Object& object, const Networks& pods) {
  std::map<Cidr, Ip> routes;
  json::Tree tree;
  const json::Node node = object.parse(tree);
  const std::optional<Networks> part = api::pod_cidrs(node);
  if (!part) return routes;
  for (const json::Node address : node["status"]["addresses"]) {
    if (address["type"].string() != "InternalIP") continue;
    const std::optional<Ip> gateway = parse_ip(address["address"].string());
    if (!gateway || is_loopback(*gateway)) continue;
    if (!gateway->is_ip6()) {
      if (Cidr(pods.four).contains(Cidr(part->four))) routes.emplace(part->four, *gateway);
    } else if (pods.six && part->six && pods.six->contains(*part->six) &&
               !is_link_local(*gateway)) {
      routes.emplace(*part->six, *gateway);  // of several addresses the first one
    }
  }
  return routes;
}

}  // namespace

PeerRoutes::PeerRoutes(api::Client& client,
                       port::Clock& clock,
                       port::Links& links,
                       std::string own_name,
                       const Networks& pods)
    : client_(client),
      clock_(clock),
      links_(links),
      own_name_(std::move(own_name)),
      pods_(pods) {}

PeerRoutes::~PeerRoutes() {
  if (started_) client_.unsubscribe(*this);
  clock_.cancel_turn_end(*this);
}

void PeerRoutes::start() {
  started_ = true;
  client_.subscribe(*this);
  const Result<std::vector<Cidr>> present = links_.routes_via_gateways();
  for (const Cidr& route : present ? *present : std::vector<Cidr>())
    routes_[route] = Ip();  // of before: its gateway is not known
  api::for_each(client_.state(), api::kNode, {}, [this](const api::ObjectRef& node) {
    on_change({api::ChangeType::kAdded, node->version(), {}, node});
  });
  clock_.at_turn_end(*this);
}

// Most changes of a Node are none of its addresses.
void PeerRoutes::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (&object.kind() != &api::kNode || object.name() == own_name_) return;
  const bool gone = change.type == api::ChangeType::kDeleted;
  std::map<Cidr, Ip> before;
  std::map<Cidr, Ip> after;
  if (change.before) before = routes_to(*change.before, pods_);
  if (!gone) after = routes_to(object, pods_);
  if (before == after) return;
  for (const auto& [part, gateway] : before)
    wanted_.erase(part);
  for (const auto& [part, gateway] : after)
    wanted_[part] = gateway;
  clock_.at_turn_end(*this);
}

bool PeerRoutes::is_of_host(const Cidr& part) const {
  return std::ranges::any_of(host_addresses_, [&](const Ip& each) { return part.contains(each); });
}

std::string PeerRoutes::problem() const {
  for (const auto& [part, error] : failures_) {
    if (!part.is_ip6()) return error;
  }
  return {};
}

void PeerRoutes::remove_stale() {
  std::erase_if(failures_, [this](const auto& each) { return !wanted_.contains(each.first); });
  for (auto at = routes_.begin(); at != routes_.end();) {
    if (wanted_.contains(at->first) && !is_of_host(at->first)) {
      ++at;
      continue;
    }
    if (const Result<> removed = links_.remove_route(at->first); !removed)
      LOG(kWarn, "node: cannot remove a route", kv("error", removed.error().message));
    at = routes_.erase(at);
  }
}

// The kernel drops routes with a link that goes down, and does not bring them back with it.
void PeerRoutes::look(std::vector<Ip> host_addresses) {
  host_addresses_ = std::move(host_addresses);
  if (const Result<std::vector<Cidr>> present = links_.routes_via_gateways()) {
    std::erase_if(routes_, [&](const auto& route) {
      return std::find(present->begin(), present->end(), route.first) == present->end();
    });
  }
  clock_.at_turn_end(*this);
}

void PeerRoutes::on_turn_end() {
  remove_stale();
  for (const auto& [part, gateway] : wanted_) {
    const auto present = routes_.find(part);
    if (present != routes_.end() && present->second == gateway) continue;
    const Result<> made = is_of_host(part) ? fail(Code::kConflict, "the host uses that network")
                                           : links_.ensure_route_via(part, gateway);
    if (made) {
      routes_[part] = gateway;
      failures_.erase(part);
      continue;
    }
    const std::string error = join({"cannot route the Pod range ", part.text(), " to the node at ",
                                    gateway.text(), ": ", made.error().message});
    if (failures_.insert_or_assign(part, error).second) {
      LOG(kWarn, "node: cannot add the route to another node's Pod CIDR", kv("pods", part.text()),
          kv("via", gateway.text()), kv("error", made.error().message));
    }
  }
}

}  // namespace coracle::node
