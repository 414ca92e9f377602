// SPDX-License-Identifier: GPL-2.0-or-later
// The certificates that a TLS client trusts. They come from users, and are read as Go reads them.
#pragma once

#include <string_view>

#include <mbedtls/x509_crt.h>

#include "base/result.h"
#include "http/tls/system_cas.h"

namespace coracle::http {

// Adds each certificate of `pem` that mbedTLS can use, and fails only if there is none. It accepts
// critical name constraints, so the caller must enforce them (name_constraints.h).
Result<> load_ca_bundle(std::string_view pem, mbedtls_x509_crt& anchors);

// Adds those of the system's certificates that may have issued one of `chain`, and returns whether
// there were any. Parsing all of them would stall the event loop of a slow board.
bool load_issuers(const SystemCas& system_cas,
                  const mbedtls_x509_crt& chain,
                  mbedtls_x509_crt& anchors);

bool bundle_contains(const mbedtls_x509_crt& anchors, const mbedtls_x509_crt& certificate);

}  // namespace coracle::http
