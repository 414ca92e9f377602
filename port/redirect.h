// SPDX-License-Identifier: GPL-2.0-or-later
// Serves one TCP port of an address that no link of this host has. It needs no Service proxy.
#pragma once

#include "base/ip.h"
#include "base/result.h"

namespace coracle::port {

class Redirect {
 public:
  virtual ~Redirect() = default;
  // New connections to `from`, of any source, go to the same port of `to`, an address of this host.
  // Idempotent; restores what another program has changed.
  virtual Result<> apply(const Ip& from, const Ip& to, uint16_t port) = 0;
  virtual Result<> remove() = 0;  // absent is fine
};

}  // namespace coracle::port
