// SPDX-License-Identifier: GPL-2.0-or-later
// The addresses that LoadBalancer Services can get (load-balancer-pool), and how a Service records
// that it has one.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "api/object.h"
#include "base/ip.h"
#include "base/result.h"
#include "json/tree.h"

namespace coracle::api {

// A condition of the Service. While it is true, its message lists the addresses from the pool.
inline constexpr std::string_view kPoolCondition = "coracle.io/PoolAddresses";
inline constexpr std::string_view kNodesCondition = "coracle.io/NodeAddresses";

// Those of status.loadBalancer that the condition lists. None for any other Service.
std::vector<Ip> pool_addresses(json::Node service);

// Not unspecified, loopback, multicast or reserved.
bool can_be_announced(const Ip& address);

class AddressPool {
 public:
  // Each entry has addresses, CIDRs or ranges FIRST-LAST, separated by commas.
  static Result<AddressPool> parse(std::span<const std::string> entries);

  void reserve(const Ip& address) { reserved_ = address; }  // no Service may have it
  bool empty() const { return ranges_.empty(); }
  bool contains(const Ip& address) const;
  bool overlaps(const Cidr& network) const;

  // Visits the addresses of one family in the order of the entries. An IPv4 address that ends in .0
  // or .255, and the first of an IPv6 /64, are left out: they are usually not addresses of hosts.
  class Cursor {
   public:
    Cursor(const AddressPool& pool, bool is_ip6) : pool_(pool), is_ip6_(is_ip6) { advance(); }
    const std::optional<Ip>& address() const { return address_; }  // none after the last
    void advance();

   private:
    const AddressPool& pool_;
    const bool is_ip6_;
    size_t range_ = 0;
    std::optional<Ip> address_;
  };

 private:
  struct Range {
    Ip first;
    Ip last;
  };
  static std::optional<Range> parse_range(std::string_view text);

  std::vector<Range> ranges_;
  std::optional<Ip> reserved_;
};

bool may_be_load_balancer(const Object& service);  // or was one of ours; without parsing

}  // namespace coracle::api
