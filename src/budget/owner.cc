// SPDX-License-Identifier: GPL-2.0-or-later
#include "budget/owner.h"

#include "base/bytes.h"

namespace coracle::budget {
namespace {

constexpr size_t kNameBytesMax = 320;  // "system:node:" and the longest name of a Node fit.

}  // namespace

std::string_view tier_name(Tier tier) {
  constexpr std::string_view kNames[kTiers] = {"unauthenticated", "user", "reserved"};
  return kNames[static_cast<size_t>(tier)];
}

bool Owner::is_node() const {
  return tier == Tier::kReserved && name.starts_with("system:node:");
}

Owner address_owner(std::string_view address) {
  return {Tier::kUnauthenticated, std::string(address)};
}

Owner user_owner(std::string_view user_name) {
  constexpr std::string_view kAccount = "system:serviceaccount:";
  if (!user_name.starts_with(kAccount))
    return {Tier::kUser, std::string(user_name.substr(0, kNameBytesMax))};
  user_name.remove_prefix(kAccount.size());
  return namespace_owner(user_name.substr(0, user_name.find(':')));
}

Owner namespace_owner(std::string_view ns) {
  return {Tier::kUser, join({"system:serviceaccounts:", ns.substr(0, kNameBytesMax)})};
}

Owner reserved_owner(std::string_view name) {
  return {Tier::kReserved, std::string(name.substr(0, kNameBytesMax))};
}

}  // namespace coracle::budget
