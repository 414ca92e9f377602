// SPDX-License-Identifier: GPL-2.0-or-later
// The name constraints of a CA (RFC 5280, 4.2.1.10), which mbedTLS does not implement.
#pragma once

#include <string_view>

#include <mbedtls/x509_crt.h>

namespace coracle::http {

bool is_name_constraints(const mbedtls_x509_buf& oid);

// Whether `ca` may vouch for a server of this DNS name or IP address. False also for constraints
// that are malformed, or that are critical and restrict a form of name that is not checked here.
bool permits_server_name(const mbedtls_x509_crt& ca, std::string_view name);

}  // namespace coracle::http
