// SPDX-License-Identifier: GPL-2.0-or-later
// Keys of RFC 7748, as WireGuard uses them.
#pragma once

#include <array>

#include "base/result.h"
#include "port/random.h"

namespace coracle::pki {

using X25519Key = std::array<char, 32>;

X25519Key generate_x25519_key(port::Random& random);
Result<X25519Key> x25519_public_key(const X25519Key& private_key, port::Random& random);

}  // namespace coracle::pki
