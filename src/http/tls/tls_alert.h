// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string_view>

namespace coracle::http {

// Why a stream closes when the peer has refused the handshake or our certificate.
inline constexpr std::string_view kFatalAlert =
    "the peer sent a fatal alert (it rejected a certificate or the TLS parameters)";

}  // namespace coracle::http
