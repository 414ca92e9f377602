// SPDX-License-Identifier: GPL-2.0-or-later
// Blocking TCP for workers. Every wait also watches `cancel_event`, an eventfd that becomes
// readable when the worker is cancelled.
#pragma once

#include <memory>
#include <span>

#include <poll.h>

#include "port/jobs.h"

namespace coracle::port_linux {

// Returns when one of `files` is ready, and fills in their revents. kTimeout: none became ready.
Result<> wait_for(std::span<pollfd> files, Duration timeout, int cancel_event);

// Resolves the host and races its addresses as RFC 8305 describes, so that a dead IPv6 route costs
// a fraction of a second. `timeout` applies to the lookup and to the connection separately.
Result<std::unique_ptr<port::Socket>> connect_blocking(const port::Endpoint& to,
                                                       Duration timeout,
                                                       int cancel_event);

}  // namespace coracle::port_linux
