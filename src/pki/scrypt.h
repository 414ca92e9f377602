// SPDX-License-Identifier: GPL-2.0-or-later
// scrypt (RFC 7914) with r = 1 and p = 1, which mbedTLS lacks. These parameters are only for
// passwords that are random keys themselves.
#pragma once

#include <string>
#include <string_view>

namespace coracle::pki {

// It returns 64 bytes. `cost` is N, a power of two; the memory is 128 bytes times that.
std::string scrypt(std::string_view password, std::string_view salt, size_t cost);

}  // namespace coracle::pki
