// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/controller/address_users.h"

#include <algorithm>

namespace coracle::controllers {

AddressUsers::Id AddressUsers::add_user(AddressUser user) {
  users_.push_back(std::move(user));
  return static_cast<Id>(users_.size() - 1);
}

void AddressUsers::sort_listed() {
  std::sort(listed_.begin(), listed_.end());
  listed_.erase(std::unique(listed_.begin(), listed_.end()), listed_.end());
}

bool AddressUsers::is_used(const Ip& address) const {
  return is_assigned(address) || std::ranges::binary_search(listed_, address, {}, &Listed::address);
}

const AddressUser* AddressUsers::find_conflict(const Ip& address,
                                               const AddressUser& user,
                                               uint64_t before) const {
  const auto conflicts = [&](const AddressUser& other) {
    return other.title != user.title && (before == 0 || other.version < before) &&
           !user.sharing.obstacle(other.sharing).empty();
  };
  for (auto [at, end] = assigned_.equal_range(address); at != end; ++at) {
    if (conflicts(users_[at->second])) return &users_[at->second];
  }
  for (auto at = std::ranges::lower_bound(listed_, address, {}, &Listed::address);
       at != listed_.end() && at->address == address; ++at) {
    if (conflicts(users_[at->user])) return &users_[at->user];
  }
  return nullptr;
}

std::optional<Ip> AddressUsers::find_shareable(const AddressUser& user,
                                               const api::AddressPool& pool,
                                               bool is_ip6) const {
  if (!user.sharing.is_wanted()) return std::nullopt;
  for (auto at = assigned_.begin(); at != assigned_.end(); at = assigned_.upper_bound(at->first)) {
    const Ip& address = at->first;
    if (address.is_ip6() == is_ip6 && pool.contains(address) &&
        find_conflict(address, user) == nullptr)
      return address;
  }
  return std::nullopt;
}

}  // namespace coracle::controllers
