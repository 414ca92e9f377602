// SPDX-License-Identifier: GPL-2.0-or-later
// An HTTP/2 stream that carries bytes both ways: a CONNECT (RFC 9113 8.5) to this authority by a
// client with a certificate. The Site sees the path "/" and accepts with Response::upgrade().
#pragma once

#include <string_view>

namespace coracle::http {

inline constexpr std::string_view kDuplexAuthority = "tunnel.coracle.invalid:443";

}  // namespace coracle::http
