// SPDX-License-Identifier: GPL-2.0-or-later
// Finds damage in stored keys and certificates that parsing alone does not notice.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "port/random.h"

namespace coracle::pki {

// The private scalar must belong to the public point that is stored with it.
Result<> check_key(std::string_view key_pem, port::Random& random);
// The certificate must be signed with the key of `issuer_pem`. Names and times are not compared.
Result<> check_signature(std::string_view certificate_pem, std::string_view issuer_pem);
// The serial number in hexadecimal, as http::PeerIdentity has it.
Result<std::string> serial_number(std::string_view certificate_pem);

}  // namespace coracle::pki
