// SPDX-License-Identifier: GPL-2.0-or-later
// Which Nodes and Services use which address, for one plan of the load-balancer-pool controller.
// A user is stored once, however many addresses it has.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "api/network/address_pool.h"
#include "base/ip.h"
#include "network/api/balancer_annotations.h"

namespace coracle::controllers {

struct AddressUser {
  std::string title;  // "Service d/web", "Node gw1"
  api::AddressSharing sharing = {};
  uint64_t version = UINT64_MAX;  // of a Service that has the address in its status
};

class AddressUsers {
 public:
  using Id = uint32_t;

  Id add_user(AddressUser user);
  const AddressUser& user(Id id) const { return users_[id]; }

  // For the one or two addresses of a Node or of a load balancer.
  void assign(const Ip& address, Id user) { assigned_.emplace(address, user); }
  bool is_assigned(const Ip& address) const { return assigned_.contains(address); }

  // For lists such as externalIPs, which can have 100,000 addresses each. These take 20 bytes, and
  // are never shared. The functions below need a call of sort_listed() after the last one.
  void add_listed(const Ip& address, Id user) { listed_.push_back({address, user}); }
  void sort_listed();

  bool is_used(const Ip& address) const;
  // With `before`, only those count that were last written before that version.
  const AddressUser* find_conflict(const Ip& address,
                                   const AddressUser& user,
                                   uint64_t before = 0) const;
  // The lowest assigned address of the pool that `user` can have too.
  std::optional<Ip> find_shareable(const AddressUser& user,
                                   const api::AddressPool& pool,
                                   bool is_ip6) const;

 private:
  struct Listed {
    Ip address;
    Id user;
    friend auto operator<=>(const Listed&, const Listed&) = default;
  };

  std::deque<AddressUser> users_;
  std::multimap<Ip, Id> assigned_;
  std::deque<Listed> listed_;  // A vector would need three times its size while it grows.
};

}  // namespace coracle::controllers
