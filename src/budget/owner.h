// SPDX-License-Identifier: GPL-2.0-or-later
// Who is charged for a resource: an address before authentication, a user after it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace coracle::budget {

enum class Tier : uint8_t {
  kUnauthenticated,
  kUser,
  kReserved,  // nodes, servers and administrators
};
inline constexpr size_t kTiers = 3;
std::string_view tier_name(Tier tier);

struct Owner {
  Tier tier = Tier::kUnauthenticated;
  std::string name;

  bool is_node() const;
  friend bool operator==(const Owner&, const Owner&) = default;
};

Owner address_owner(std::string_view address);
// Whoever may create ServiceAccounts could multiply a share, so those of a namespace have one.
Owner user_owner(std::string_view user_name);
// The share of the namespace's ServiceAccounts, which also pays for what its Pods cause.
Owner namespace_owner(std::string_view ns);
Owner reserved_owner(std::string_view name);

}  // namespace coracle::budget
