// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>
#include <string_view>

namespace coracle::http {

// Whether a connection's first bytes, as far as they have arrived, are a ClientHello with `suite`.
bool offers_cipher_suite(std::string_view input, uint16_t suite);

}  // namespace coracle::http
