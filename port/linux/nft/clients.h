// SPDX-License-Identifier: GPL-2.0-or-later
// The clients that rules have remembered for services with affinity.
#pragma once

#include "port/linux/nft/nft_session.h"
#include "port/packet_filter.h"

namespace coracle::port_linux {

// Deletes those whose backend is not one of their service any more. Returns how many.
Result<size_t> forget_stale_clients(NftSession& session, const port::Ruleset& ruleset);

}  // namespace coracle::port_linux
