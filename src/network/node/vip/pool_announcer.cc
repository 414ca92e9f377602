// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/vip/pool_announcer.h"

#include <algorithm>

#include "api/load_balancer.h"
#include "api/network/address_pool.h"
#include "base/search.h"

namespace coracle::proxy {

PoolAnnouncer::PoolAnnouncer(api::Client& client,
                             const SliceIndex& slices,
                             const VipAnnouncer::Context& context,
                             std::string node_name)
    : client_(client),
      slices_(slices),
      clock_(context.clock),
      node_name_(std::move(node_name)),
      announcer_(context) {
  subscription_ += client_.subscribe({this, &PoolAnnouncer::on_change});
  api::for_each(client_.state(), api::kService, {},
                [this](const api::ObjectRef& service) { take_service(*service, false); });
}

void PoolAnnouncer::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (&object.kind() == &api::kService)
    return take_service(object, change.type == api::ChangeType::kDeleted);
  if (services_.empty()) return;
  const auto may_depend_on_it = [&](const auto& each) {
    return each.second.is_local && each.first.ns == object.ns();
  };
  if ((&object.kind() == &api::kNode && object.name() == node_name_) ||
      (&object.kind() == &api::kEndpointSlice && std::ranges::any_of(services_, may_depend_on_it)))
    clock_.at_turn_end(*this);
}

void PoolAnnouncer::take_service(const api::Object& service, bool is_gone) {
  const bool is_pooled = !is_gone && contains(service.text(), api::kPoolCondition);
  if (!is_pooled && services_.empty()) return;
  ServiceName name{std::string(service.ns()), std::string(service.name())};
  if (services_.erase(name) > 0 || is_pooled) clock_.at_turn_end(*this);
  if (!is_pooled) return;
  json::Tree tree;
  const json::Node root = service.parse(tree);
  services_[std::move(name)] = {api::pool_addresses(root),
                                root["spec"]["externalTrafficPolicy"].string() == "Local"};
}

bool PoolAnnouncer::is_excluded() const {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_name_);
  json::Tree tree;
  return !node || node->parse(tree)["metadata"]["labels"][api::kExcludedFromBalancers];
}

PoolAnnouncer::Endpoints PoolAnnouncer::ready_endpoints(const ServiceName& service,
                                                        bool is_ip6) const {
  const std::set<std::string>* names = slices_.slices_of(service);
  Endpoints found = Endpoints::kNone;
  if (names == nullptr) return found;
  for (const std::string& name : *names) {
    const api::ObjectRef object = client_.state().get(api::kEndpointSlice, service.ns, name);
    json::Tree tree;
    const json::Node slice = object ? object->parse(tree) : json::Node();
    if (slice["addressType"].string() != (is_ip6 ? "IPv6" : "IPv4")) continue;
    for (const json::Node endpoint : slice["endpoints"]) {
      if (!endpoint["conditions"]["ready"].boolean(true)) continue;
      if (endpoint["nodeName"].string() == node_name_) return Endpoints::kHere;
      found = Endpoints::kOnlyElsewhere;
    }
  }
  return found;
}

void PoolAnnouncer::on_turn_end() {
  if (is_excluded()) return announcer_.set_addresses({});
  std::set<Ip> addresses;
  std::vector<Ip> needed_elsewhere;  // by one of the Services that may share the address
  for (const auto& [name, service] : services_) {
    for (const Ip& address : service.addresses) {
      const Endpoints endpoints =
          service.is_local ? ready_endpoints(name, address.is_ip6()) : Endpoints::kHere;
      if (endpoints == Endpoints::kHere) addresses.insert(address);
      if (endpoints == Endpoints::kOnlyElsewhere) needed_elsewhere.push_back(address);
    }
  }
  for (const Ip& address : needed_elsewhere)
    addresses.erase(address);
  announcer_.set_addresses(std::move(addresses));
}

}  // namespace coracle::proxy
