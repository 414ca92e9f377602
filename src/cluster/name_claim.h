// SPDX-License-Identifier: GPL-2.0-or-later
// Whether a joining device may have a node name that other hardware has. Volumes and Pods are bound
// to the name, and its holder may only be switched off.
#pragma once

#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/result.h"
#include "store/replication/membership.h"

namespace coracle::cluster {

// The reason of a refusal after which the device asks again under its fallback name.
inline constexpr std::string_view kUseFallbackName = "UseFallbackName";

struct NameClaim {
  std::string_view name;
  std::string_view fallback_name;  // only if `name` is merely the device's host name
  std::string_view hardware;       // a digest; empty: an older release, or no permanent identifier
  std::string_view device;         // a digest of its joining key; may be empty
  std::string_view address;
};

// A device with a fallback gets the name only if no other device has it. Any other device is
// refused if the holder is known to be other hardware, until an administrator releases the name.
Result<> check_name_claim(const api::State& state,
                          const std::vector<store::Member>& members,
                          const NameClaim& claim);

}  // namespace coracle::cluster
