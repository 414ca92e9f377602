// SPDX-License-Identifier: GPL-2.0-or-later
// The default address ranges of a cluster without IPv4.
#pragma once

#include "config/config.h"

namespace coracle {

enum class NamedFamily : uint8_t { kNone, kIp4, kIp6 };

// The primary family that the given options imply. Ranges count before addresses.
NamedFamily named_family(const Config& config);
// Sets those of cluster-cidr, service-cidr and cluster-dns that were not given.
void use_ip6_defaults(Config& config);
bool is_ip6_default(std::string_view value);

}  // namespace coracle
