// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/network/address_pool.h"

#include <algorithm>
#include <set>

#include "api/conditions.h"
#include "api/load_balancer.h"
#include "base/bytes.h"
#include "base/search.h"

namespace coracle::api {
namespace {

Ip last_address_of(const Cidr& network) {
  Ip::Bytes bytes = network.address.mapped();
  for (unsigned bit = 0; bit < unsigned{network.address.bits()} - network.prefix; ++bit)
    bytes[15 - bit / 8] |= static_cast<uint8_t>(1u << bit % 8);
  return Ip(bytes);
}

Ip address_after(const Ip& address) {
  Ip::Bytes bytes = address.mapped();
  for (size_t i = bytes.size(); i-- > 0;) {
    if (++bytes[i] != 0) break;
  }
  return Ip(bytes);
}

bool looks_like_a_host(const Ip& address) {
  if (address.is_ip6()) return address != Cidr(address, 64).network();
  return address.mapped().back() != 0 && address.mapped().back() != 0xff;
}

}  // namespace

std::vector<Ip> pool_addresses(json::Node service) {
  std::vector<Ip> addresses;
  const json::Node condition = find_condition(service["status"], kPoolCondition);
  if (!may_use_pool(service) || condition["status"].string() != "True") return addresses;
  std::set<Ip> named;
  for (std::string_view rest = condition["message"].string(); !rest.empty();) {
    const std::string_view word = rest.substr(0, rest.find(' '));
    if (const std::optional<Ip> address = parse_ip(word)) named.insert(*address);
    rest.remove_prefix(std::min(word.size() + 1, rest.size()));
  }
  for (const json::Node ingress : service["status"]["loadBalancer"]["ingress"]) {
    const std::optional<Ip> address = parse_ip(ingress["ip"].string());
    if (address && named.contains(*address)) addresses.push_back(*address);
  }
  return addresses;
}

bool can_be_announced(const Ip& address) {
  constexpr uint8_t kFirstMulticast4 = 224;
  const auto first = static_cast<uint8_t>(address.bytes().front());
  return first != 0 && !is_loopback(address) &&
         first < (address.is_ip6() ? 0xfe : kFirstMulticast4);
}

std::optional<AddressPool::Range> AddressPool::parse_range(std::string_view text) {
  if (const std::optional<Cidr> network = parse_cidr(text)) {
    // 192.0.2.50/24 is more likely one address with its netmask than the whole network.
    if (network->address != network->network()) return std::nullopt;
    return Range{network->address, last_address_of(*network)};
  }
  const std::vector<std::string_view> ends = split(text, '-');
  if (ends.empty() || ends.size() > 2) return std::nullopt;
  const std::optional<Ip> first = parse_ip(trim(ends.front()));
  const std::optional<Ip> last = parse_ip(trim(ends.back()));
  if (!first || !last || first->is_ip6() != last->is_ip6() || *last < *first) return std::nullopt;
  return Range{*first, *last};
}

Result<AddressPool> AddressPool::parse(std::span<const std::string> entries) {
  AddressPool pool;
  for (const std::string& entry : entries) {
    if (entry.empty()) continue;  // which clears the cluster setting
    for (const std::string_view text : split(entry, ',')) {
      const std::optional<Range> range = parse_range(trim(text));
      if (!range || !can_be_announced(range->first) || !can_be_announced(range->last))
        return fail(Code::kBadRequest,
                    join({"invalid value \"", text,
                          "\": expected a unicast address, a network such as 192.0.2.240/28, or a "
                          "range such as 192.0.2.200-192.0.2.220"}));
      pool.ranges_.push_back(*range);
    }
  }
  return pool;
}

bool AddressPool::contains(const Ip& address) const {
  return address != reserved_ && overlaps({address, address.bits()});
}

bool AddressPool::overlaps(const Cidr& network) const {
  return std::ranges::any_of(ranges_, [&](const Range& range) {
    return range.first <= last_address_of(network) && network.network() <= range.last;
  });
}

void AddressPool::Cursor::advance() {
  for (; range_ < pool_.ranges_.size(); ++range_) {
    const Range& range = pool_.ranges_[range_];
    if (range.first.is_ip6() != is_ip6_) continue;
    while (address_ != range.last) {
      address_ = address_ ? address_after(*address_) : range.first;
      const bool is_usable = range.first == range.last || looks_like_a_host(*address_);
      if (is_usable && address_ != pool_.reserved_) return;
    }
    address_.reset();
  }
}

bool may_be_load_balancer(const Object& service) {
  return contains(service.text(), "\"type\":\"LoadBalancer\"") ||
         contains(service.text(), kNodesCondition) || contains(service.text(), kPoolCondition);
}

}  // namespace coracle::api
