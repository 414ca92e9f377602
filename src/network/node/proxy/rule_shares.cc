// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/proxy/rule_shares.h"

#include <algorithm>

namespace coracle::proxy {

namespace {

constexpr uint64_t kPoolElements = 131'072;
constexpr uint64_t kOrdinaryElements = 512;  // what an ordinary Service needs at most

uint64_t proportional_elements(uint64_t bytes) {
  return kOrdinaryElements + bytes / 32;
}

uint64_t guaranteed_elements(uint64_t bytes) {
  return bytes / 128;
}

uint64_t excess(uint64_t amount, uint64_t over) {
  return amount - std::min(amount, over);
}

}  // namespace

RuleShares::Limits RuleShares::limits(const ServiceName& service, uint64_t bytes) const {
  const auto found = namespaces_.find(service.ns);
  const uint64_t of_namespace = found != namespaces_.end() ? found->second : 0;
  const auto share_of = [&](uint64_t capacity) {
    return excess(excess(capacity, total_.of_node - of_namespace) / 2, of_namespace);
  };
  const auto limit_with = [&](uint64_t share) {
    return std::min(proportional_elements(bytes) + (kPoolElements - total_.of_pool) / 2,
                    guaranteed_elements(bytes) + share);
  };
  const uint64_t unreserved = share_of(node_max_ / 4 * 3);
  const uint64_t with_reserve = std::min(share_of(node_max_), kOrdinaryElements);
  return {limit_with(std::max(unreserved, with_reserve)), limit_with(unreserved)};
}

void RuleShares::charge(const ServiceName& service, uint64_t bytes, uint64_t used) {
  const Charge charge{excess(used, proportional_elements(bytes)),
                      excess(used, guaranteed_elements(bytes))};
  if (charge.of_node == 0) return;
  services_[service] = charge;
  namespaces_[service.ns] += charge.of_node;
  total_.of_pool += charge.of_pool;
  total_.of_node += charge.of_node;
}

void RuleShares::release(const ServiceName& service) {
  const auto found = services_.find(service);
  if (found == services_.end()) return;
  const Charge charge = found->second;
  services_.erase(found);
  if ((namespaces_[service.ns] -= charge.of_node) == 0) namespaces_.erase(service.ns);
  total_.of_pool -= charge.of_pool;
  total_.of_node -= charge.of_node;
}

}  // namespace coracle::proxy
