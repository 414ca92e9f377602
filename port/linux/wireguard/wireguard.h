// SPDX-License-Identifier: GPL-2.0-or-later
// The WireGuard link, with its addresses and routes.
#pragma once

#include "port/wireguard.h"

namespace coracle::port_linux {

port::WireGuard& wireguard();  // It has no state and is never destroyed, so jobs may use it.

}  // namespace coracle::port_linux
