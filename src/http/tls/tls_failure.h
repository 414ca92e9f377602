// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>

namespace coracle::http {

// The failures of a TLS session that callers tell apart.
enum class TlsFailure : uint8_t {
  kOther,          // or none
  kRejected,       // The peer has refused the handshake or our certificate with a fatal alert.
  kUnknownCa,      // of the peer's certificate
  kNoCertificate,  // from the peer
};

}  // namespace coracle::http
